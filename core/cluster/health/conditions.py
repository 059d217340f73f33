"""A cluster's conditions, always probed and never taken from records."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, cast

from core.api.status import TRAFFIC_ENCRYPTED, ConditionStatus, EtcdStatus, MemberStatus, NodeStatus, Truth
from core.cluster.context import ETCD, ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.daemons.gateway import STATUS
from core.cluster.daemons.gateway_status import PublishingStatus, read_publishing_status
from core.cluster.etcd.maintenance import Alarm, describe_alarm, list_alarms
from core.cluster.etcd.quorum_recovery import describe_lost_quorum, lost_voters
from core.cluster.etcd.slow_members import wait_for_slow_members
from core.cluster.health.certificate_expiry import certificates_condition, first_to_expire, observe_certificates
from core.cluster.health.cluster_dns import dns_condition
from core.cluster.health.daemons import GATEWAY_AGENT
from core.cluster.health.node_status import node_status, pressure_warnings
from core.cluster.networks import network_of
from core.cluster.spec.key_rotation import unfinished_rotations
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, quorum, tolerance
from core.cluster.spec.versions import node_versions, versions_condition
from core.cluster.volumes.condition import reminders, volumes_condition
from core.cluster.volumes.local import local_volumes
from core.cluster.wireguard.condition import encryption_condition
from core.engine.step import Change
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble, Unknown
from core.support.spelling import counted

CHECK_TIMEOUT = 10.0
"""Seconds after which one check of a status counts as not answered."""

DEPLOYMENT_CHECK_TIMEOUT = 60.0
"""The same in a plan or a deployment, which must not take a slow machine for one with something left to do."""

_CHECK_ERRORS = (Trouble, OSError, TimeoutError, Unknown, KeyError, ValueError)


@dataclass(frozen=True, slots=True)
class ClusterObservation:
    """The observed state of a cluster.

    `seen` is false if the API did not list the nodes; `nodes` are then the declared ones. `warnings` are problems that
    do not make the cluster unhealthy. The first certificate expires at `certificates_end`, in seconds since the epoch.
    """

    conditions: tuple[ConditionStatus, ...]
    nodes: tuple[NodeStatus, ...]
    etcd: EtcdStatus
    seen: bool = True
    warnings: tuple[str, ...] = ()
    certificates_end: float | None = None

    def missing(self) -> list[Change]:
        """The conditions that do not hold yet, as changes to wait for."""
        return _missing(self.conditions)


def _missing(conditions: Iterable[ConditionStatus]) -> list[Change]:
    return [
        Change("wait", condition.type, after=condition.message)
        for condition in conditions
        if condition.status != "True"
    ]


async def recheck_conditions(context: ClusterContext, before: Sequence[Change]) -> list[Change]:
    """The conditions in `before` that still fail; the rest are skipped, as they run commands on every machine."""
    failed = {change.subject for change in before}
    checks = {name: check for name, check in _DEPLOYMENT_CHECKS.items() if name in failed}
    return _missing(condition for condition, _ in await _run_checks(context, checks, DEPLOYMENT_CHECK_TIMEOUT))


async def observe_cluster(context: ClusterContext, *, deploying: bool = False) -> ClusterObservation:
    """Run all checks at once; a check without an answer gives an `Unknown` condition, never an error."""
    checks, seconds = (_DEPLOYMENT_CHECKS, DEPLOYMENT_CHECK_TIMEOUT) if deploying else (_CHECKS, CHECK_TIMEOUT)
    results = await _run_checks(context, checks, seconds)
    encryption, nodes, etcd, network, dns, gateways, certificates, volumes, *optional_checks = results
    with_dns = [dns[0]] if context.blueprint.cluster.dns else []
    conditions = [
        # First, because a broken tunnel explains the others.
        *([encryption[0]] if context.blueprint.cluster.wireguard else []),
        nodes[0],
        etcd[0],
        network[0],
        *with_dns,
        gateways[0],
        certificates[0],
        *([volumes[0]] if volumes[1] else []),
        *(check[0] for check in optional_checks),
    ]
    node_statuses: Any = nodes[1]
    voters: Any = etcd[1]
    publishing = cast("Mapping[str, PublishingStatus]", gateways[1] or {})
    unpublished = _unpublished(publishing.values())
    first_expiry: Any = certificates[1]
    expiring = (certificates[0].message,) if certificates[0].reason == "EndingSoon" else ()
    return ClusterObservation(
        conditions=(ready_condition(conditions), *conditions),
        nodes=_with_serving(node_statuses if node_statuses is not None else _declared_nodes(context), publishing),
        etcd=EtcdStatus(voters or ()),
        seen=node_statuses is not None,
        warnings=(*pressure_warnings(node_statuses or ()), *unpublished, *expiring, *reminders(volumes[0])),
        certificates_end=first_expiry,
    )


def _with_serving(nodes: Sequence[NodeStatus], gateways: Mapping[str, PublishingStatus]) -> tuple[NodeStatus, ...]:
    return tuple(
        replace(node, serves=bool(gateways[node.name].served)) if node.name in gateways else node for node in nodes
    )


def _unpublished(states: Iterable[PublishingStatus]) -> tuple[str, ...]:
    """All gateways report the same for a Service."""
    return tuple(dict.fromkeys(text for state in states for text in state.unpublished))


def ready_condition(conditions: Sequence[ConditionStatus]) -> ConditionStatus:
    """Ready holds when every other condition holds."""
    failing = [condition for condition in conditions if condition.status != "True"]
    if not failing:
        return ConditionStatus("Ready", "True", "AllConditionsHold", f"all {len(conditions)} conditions hold")
    status: Truth = "False" if any(condition.status == "False" for condition in failing) else "Unknown"
    names = ", ".join(condition.type for condition in failing)
    return ConditionStatus("Ready", status, "ConditionsMissing", f"{names}: {failing[0].message}")


CheckResult = tuple[ConditionStatus, object]
Check = Callable[[ClusterContext], Awaitable[CheckResult]]
Checks = Mapping[str, Check]


async def _run_checks(context: ClusterContext, checks: Checks, seconds: float) -> list[CheckResult]:
    return await asyncio.gather(*(_run_check(context, name, check, seconds) for name, check in checks.items()))


async def _run_check(context: ClusterContext, name: str, check: Check, seconds: float) -> CheckResult:
    try:
        async with asyncio.timeout(seconds):
            return await check(context)
    except TimeoutError:
        return ConditionStatus(name, "Unknown", "NoAnswer", f"no answer within {seconds:.0f} s"), None
    except _CHECK_ERRORS as error:
        return ConditionStatus(name, "Unknown", "CannotLook", str(error)), None


def api_unavailable(context: ClusterContext, missing: str) -> ConditionStatus | None:
    """A condition if no control plane's machine is running; `missing` is the message if none exists."""
    if context.api_exists:
        return None
    control_planes = [
        context.machines[node.name] for node in context.blueprint.layout.api_servers if node.name in context.machines
    ]
    if not control_planes:
        return ConditionStatus("Ready", "False", "NotDeployed", missing)
    states = ", ".join(f"{machine.name} is {machine.status}" for machine in control_planes)
    message = f"the control plane's machine {states}; deploy the environment to start it"
    return ConditionStatus("Ready", "Unknown", "ControlPlaneStopped", message)


async def _check_encryption(context: ClusterContext) -> CheckResult:
    if not context.blueprint.cluster.wireguard:
        return ConditionStatus(TRAFFIC_ENCRYPTED, "True", "NotDeclared"), None
    return await encryption_condition(context), None


async def _check_nodes(context: ClusterContext) -> CheckResult:
    if unavailable := api_unavailable(context, "the control plane does not exist"):
        return replace(unavailable, type="NodesReady"), None
    cluster = await context.api()
    node_list = await cluster.get("/api/v1/nodes")
    live = {live_node["metadata"]["name"]: live_node for live_node in (node_list or {}).get("items", [])}
    layout, addresses = context.blueprint.layout, context.blueprint.addresses
    statuses = tuple(
        node_status(node, addresses.get(node.name, node.address or ""), live.get(node.name))
        for node in (*layout.nodes, *layout.leaving)
    )
    declared_count = len(layout.nodes)
    waiting = [node for node in statuses[:declared_count] if not node.ready]
    if waiting:
        message = "; ".join(f"{node.name}: {node.note}" for node in waiting)
        return ConditionStatus("NodesReady", "False", "NodesNotReady", message), statuses
    message = "; ".join([f"{declared_count} of {declared_count} nodes are ready", *pressure_warnings(statuses)])
    return ConditionStatus("NodesReady", "True", "AllReady", message), statuses


def _declared_nodes(context: ClusterContext) -> tuple[NodeStatus, ...]:
    layout, addresses = context.blueprint.layout, context.blueprint.addresses
    return tuple(
        replace(node_status(node, addresses.get(node.name, node.address or ""), None), note="status unknown")
        for node in (*layout.nodes, *layout.leaving)
    )


async def _check_etcd(context: ClusterContext, *, patient: bool = False) -> CheckResult:
    machines = (node.name for node in context.blueprint.layout.nodes)
    query = partial(_members_and_alarms, [name for name in machines if context.is_out(name, ETCD)])
    try:
        async with asyncio.timeout(CHECK_TIMEOUT - 1):
            members, alarms = await context.ask_voter(query)
    except (Trouble, TimeoutError) as error:
        if lost := await lost_voters(context):
            message = await describe_lost_quorum(context, lost)
            return ConditionStatus("EtcdHealthy", "False", "QuorumLost", message), None
        if isinstance(error, Trouble):
            raise
        # The voters are only slow; they get the rest of the check's time.
        members, alarms = await context.ask_voter(query)
    if patient and not alarms:
        members = await wait_for_slow_members(context, members)
    statuses = tuple(MemberStatus(member.name, member.learner, member.healthy) for member in members)
    if alarms:
        names = {member.id: member.name for member in members}
        texts = [
            describe_alarm(alarm, names.get(alarm.member, "a former member"), context.environment) for alarm in alarms
        ]
        return ConditionStatus("EtcdHealthy", "False", "Alarm", "; ".join(texts)), statuses
    return _etcd_condition(members, set(context.blueprint.voters)), statuses


async def _members_and_alarms(doubted: Sequence[str], voter: Connection) -> tuple[Sequence[Member], Sequence[Alarm]]:
    return await asyncio.gather(list_members(voter, doubted), list_alarms(voter))


def _etcd_condition(members: Sequence[Member], desired: set[str]) -> ConditionStatus:
    voters = [member for member in members if not member.learner]
    down = [member.name or member.id for member in members if not member.healthy]
    if down:
        healthy = sum(member.healthy for member in voters)
        needed = f"{healthy} of {len(voters)} voters healthy, {quorum(len(voters))} needed"
        return ConditionStatus("EtcdHealthy", "False", "MembersDown", f"not healthy: {', '.join(down)}; {needed}")
    if {member.name for member in voters} != desired:
        names = ", ".join(sorted(member.name for member in voters))
        message = f"voters are {names}, but should be {', '.join(sorted(desired))}"
        return ConditionStatus("EtcdHealthy", "False", "WrongVoters", message)
    leader = next((member.name for member in members if member.leader), "none")
    message = f"{counted(len(voters), 'voter')}, tolerates the loss of {tolerance(len(voters))}, leader {leader}"
    return ConditionStatus("EtcdHealthy", "True", "QuorumComplete", message)


async def _check_network(context: ClusterContext) -> CheckResult:
    health = await network_of(context.blueprint).health(context)
    if failing := [f"{name}: {problem}" for name, problem in health.problems.items() if problem]:
        return ConditionStatus("NetworkReady", "False", "NotReady", "; ".join(failing)), None
    message = f"{health.title} on {len(health.problems)} of {len(health.problems)} nodes"
    return ConditionStatus("NetworkReady", "True", "Active", message), None


async def _unit_state(context: ClusterContext, node: Node, unit: str) -> str:
    connection = await context.connect(node)
    return (await connection.run(f"systemctl is-active {unit}", check=False)).stdout.strip()


async def _check_dns(context: ClusterContext) -> CheckResult:
    if not context.blueprint.cluster.dns:
        return ConditionStatus("DnsReady", "True", "NotDeclared"), None
    return await dns_condition(context), None


async def _check_gateways(context: ClusterContext) -> CheckResult:
    gateways = context.blueprint.layout.of("gateway")
    states = await asyncio.gather(*(read_gateway(context, node) for node in gateways))
    # Gateways keep serving without the API, so a stopped control plane is no failure of theirs.
    stopped = not context.api_exists
    by_name = {node.name: state for node, state in zip(gateways, states, strict=True)}
    failing = tuple(name for name, state in by_name.items() if state.problem and not (stopped and state.api_lost))
    if failing:
        message = "; ".join(f"{name}: {by_name[name].problem}" for name in failing)
        return ConditionStatus("GatewaysServing", "False", "NotServing", message, failing), by_name
    unpublished = _unpublished(states)
    served = [f"{node.name}: {state.served}" for node, state in zip(gateways, states, strict=True)]
    reason = "ServicesLeftOut" if unpublished else "Serving"
    return ConditionStatus("GatewaysServing", "True", reason, "; ".join([*served, *unpublished])), by_name


async def read_gateway(context: ClusterContext, node: Node) -> PublishingStatus:
    """What a gateway serves."""
    connection = await context.connect(node)
    state, report = await asyncio.gather(_unit_state(context, node, "haproxy.service"), connection.read(STATUS))
    return read_publishing_status(state, report, context.ailment(node.name, GATEWAY_AGENT) or "")


async def _check_certificates(context: ClusterContext) -> CheckResult:
    certificates = await observe_certificates(context)
    first, rotations = first_to_expire(certificates), unfinished_rotations(context.blueprint.pki)
    condition = certificates_condition(certificates, context.environment, time.time(), rotations)
    return condition, first.ends if first else None


async def _check_volumes(context: ClusterContext) -> CheckResult:
    """The condition is shown only where there are local volumes."""
    volumes = await local_volumes(await context.api()) if context.api_exists else []
    return volumes_condition(volumes, context.machines, time.time()), volumes


async def _check_versions(context: ClusterContext) -> CheckResult:
    if unavailable := api_unavailable(context, "the control plane does not exist"):
        return replace(unavailable, type="VersionsMatch"), None
    node_list = await (await context.api()).get("/api/v1/nodes")
    declared = {node.name for node in context.blueprint.layout.nodes}
    nodes = node_versions(
        live_node for live_node in (node_list or {}).get("items", ()) if live_node["metadata"]["name"] in declared
    )
    return versions_condition(nodes, context.installed_version("kubernetes"), context.environment), None


_CHECKS: Checks = {
    TRAFFIC_ENCRYPTED: _check_encryption,
    "NodesReady": _check_nodes,
    "EtcdHealthy": _check_etcd,
    "NetworkReady": _check_network,
    "DnsReady": _check_dns,
    "GatewaysServing": _check_gateways,
    "CertificatesValid": _check_certificates,
    "VolumesIntact": _check_volumes,
    "VersionsMatch": _check_versions,
}

_DEPLOYMENT_CHECKS: Checks = {
    **{name: check for name, check in _CHECKS.items() if name != "VersionsMatch"},
    "EtcdHealthy": partial(_check_etcd, patient=True),
}
"""Deployments leave out the versions: their steps compare the programs themselves, or keep them on purpose."""
