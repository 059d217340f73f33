"""Adds machines to an existing document, and raises the counts that put them to work. Nothing that runs is moved."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from ipaddress import IPv4Network

from core.backend.init.document import HOST, ProposedEnvironment, docker_hosts
from core.backend.init.encryption import Encryption
from core.backend.init.interview import Interview
from core.backend.init.joining import declared_nodes
from core.backend.init.machines import survey_machines
from core.backend.init.requested_machines import RequestedMachines, free_names, named_machines, with_labels
from core.model.base import Path
from core.model.destinations import Destination
from core.model.document import parse
from core.model.environment import Environment
from core.model.parsing.editing import with_field, with_items
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.node_groups import Gateways, Pool, Workers
from core.model.schema.providers import Inventory, InventoryMachine
from core.support.errors import Refusal
from core.support.spelling import counted

_POOL = "extra"
"""Workers of a cluster whose control planes run the pods; with `workers`, all pods and volumes would move."""


async def add_machines(interview: Interview, text: str) -> str:
    """The document with those of the requested machines that it lacks; see `ProposalsApi.propose`."""
    document = parse(text)
    if not isinstance(provider := document.provider, Inventory):
        raise Refusal(f"its provider {document.provider.kind} has no list of machines", fix="raise a count instead")
    cluster = _prepare(interview, document)
    if not (new := _new_machines(interview, provider.machines)):
        return text
    new = with_labels(_with_roles(interview, new, cluster), list(map(_as_destination, provider.machines)))
    site = await survey_machines(interview, new, provider.machines)
    text = with_items(text, ("provider", "machines"), site.provider["machines"])
    if site.encryption.is_on:
        text = await _with_encryption(text, provider, site.encryption)
    if cluster and site.encryption.is_on and not cluster.wireguard:
        text = with_field(text, ("components", document.components.index(cluster), "wireguard"), True)
    if cluster:
        _report(interview, site, new, cluster)
        text = _with_counts(text, document, cluster, Counter(machine.role for machine in new.values()))
    elif interview.request.docker and interview.request.role != "spare":
        text = _with_hosts(interview, text, document, site)
    parse(text, "proposal")
    return text


def _prepare(interview: Interview, document: Environment) -> KubernetesCluster | None:
    """The cluster that grows; the request gets the settings that the document has already made."""
    request, clusters = interview.request, list(document.clusters())
    if request.docker or not clusters:
        if request.role not in (None, "spare"):
            raise Refusal(f"a Docker host has no role {request.role}", fix="leave the role out")
        interview.request = replace(request, docker=True)
        return None
    settings = {name: getattr(clusters[0], name) for name in ("runtime", "network", "pod_cidr", "service_cidr")}
    may_switch_on = len(clusters) == 1 and "wireguard" not in clusters[0].model_fields_set
    settings["wireguard"] = str(may_switch_on or any(cluster.wireguard for cluster in clusters))
    interview.request = replace(request, settings=settings)
    if len(clusters) > 1:
        interview.tell("layout", "the document has several clusters: raise a count of one yourself", "warning")
    return clusters[0] if len(clusters) == 1 else None


async def _with_encryption(text: str, provider: Inventory, encryption: Encryption) -> str:
    """The machines that were there before may be behind NAT, too."""
    for node, machine in (await declared_nodes(provider.machines)).items():
        if node in encryption.behind_nat and not machine.wireguard_address:
            path: Path = ("provider", "machines", provider.machines.index(machine), "wireguard_address")
            text = with_field(text, path, encryption.behind_nat[node])
    return text


def _as_destination(machine: InventoryMachine) -> Destination:
    return Destination(machine.address, machine.user, machine.port, machine.name)


def _new_machines(interview: Interview, declared: Sequence[InventoryMachine]) -> RequestedMachines:
    """A listing never changes or removes an entry: one that is empty by mistake would release every machine."""
    new, old = {}, list(map(_as_destination, declared))
    for subject, machine in named_machines(interview).items():
        if any(other.endpoint == machine.endpoint for other in old):
            interview.tell(subject, "it is in the document already")
        elif same := next((other for other in old if other.name and other.name == machine.name), None):
            text = f"the document has it at {same.host}, not {machine.host}: change its entry yourself"
            interview.tell(subject, text, "warning")
        else:
            new[subject] = machine
    return new


def _with_roles(
    interview: Interview, machines: RequestedMachines, cluster: KubernetesCluster | None
) -> RequestedMachines:
    """As in a new cluster, a redundant API comes first; a spare machine has no role."""
    requested = interview.request.role
    if requested == "spare" or cluster is None:
        role = "docker-host" if interview.request.docker and not requested else None
        return {subject: replace(machine, role=role) for subject, machine in machines.items()}
    roles = {subject: requested or machine.role for subject, machine in machines.items()}
    if cluster.control_plane.count == 1 and len(roles) > 1 and not any(roles.values()):
        roles |= dict.fromkeys(list(roles)[:2], "control-plane")
    if (planes := cluster.control_plane.count + list(roles.values()).count("control-plane")) not in (1, 3, 5):
        fix = "add two at once, or give them the role worker"
        raise Refusal(f"{cluster.name} would have {planes} control planes, but needs 1, 3 or 5", fix=fix)
    return {subject: replace(machine, role=roles[subject] or "worker") for subject, machine in machines.items()}


def _report(
    interview: Interview, site: ProposedEnvironment, machines: RequestedMachines, cluster: KubernetesCluster
) -> None:
    serving = ("gateway",) if cluster.gateways.count else ("gateway", "control-plane")
    for subject, machine in machines.items():
        interview.tell(subject, f"it becomes a {(machine.role or 'spare machine').replace('-', ' ')} of {cluster.name}")
        if machine.role in serving and subject in site.busy:
            interview.tell(subject, f"it will publish ports that are in use: {site.busy[subject]}", "warning")
    for name, cidr in (("pod_cidr", cluster.pod_cidr), ("service_cidr", cluster.service_cidr)):
        if clashes := sorted(set(filter(IPv4Network(cidr).overlaps, site.routes))):
            interview.tell("network", f"{name} {cidr} overlaps {clashes[0]} of the new machines", "warning")


def _with_counts(text: str, document: Environment, cluster: KubernetesCluster, added: Counter[str | None]) -> str:
    base: Path = ("components", document.components.index(cluster))
    if added["worker"] and not cluster.workers.count and _POOL not in (pool.name for pool in cluster.pools):
        text = with_items(text, (*base, "pools"), [{"name": _POOL, "count": added.pop("worker")}])
    for path, number in _raised(cluster, added):
        text = with_field(text, (*base, *path), number)
    return text


def _raised(cluster: KubernetesCluster, added: Counter[str | None]) -> Iterator[tuple[Path, int]]:
    if added["control-plane"]:
        yield ("control_plane", "count"), cluster.control_plane.count + added["control-plane"]
    yield from _raised_group(("gateways",), cluster.gateways, added["gateway"])
    if cluster.workers.count:
        yield from _raised_group(("workers",), cluster.workers, added["worker"])
        return
    for number, pool in enumerate(cluster.pools):
        yield from _raised_group(("pools", number), pool, added["worker"] if pool.name == _POOL else 0)


def _raised_group(path: Path, group: Workers | Gateways | Pool, added: int) -> Iterator[tuple[Path, int]]:
    if added:
        yield (*path, "count"), group.count + added
    if "max" in group.model_fields_set and group.max < group.count + added:
        yield (*path, "max"), group.count + added


def _with_hosts(interview: Interview, text: str, document: Environment, site: ProposedEnvironment) -> str:
    names = free_names(HOST, [f"{HOST}-1", *(component.name for component in document.components)])
    hosts = [host | {"name": next(names)} for host in docker_hosts(site)]
    interview.tell("layout", f"{counted(len(hosts), 'more Docker host')}: {', '.join(host['name'] for host in hosts)}")
    return with_items(text, ("components",), hosts)
