"""Tries a cluster's pod network from inside: full-sized packets from pod to pod, and a question to the DNS."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from core.api.status import PODS_CONNECTED, ConditionStatus
from core.cluster.context import ClusterContext
from core.environment.context import EnvironmentContext
from core.environment.http_checks.firewall import Firewall, blame, suspicion, watching_firewalls
from core.environment.http_checks.routes import API_SECONDS
from core.kube.client import paths
from core.kube.rows import AnyRow, PodRow
from core.kube.rows.status_text import pod_ready
from core.support.errors import Trouble, Unknown
from core.support.spelling import counted

_SCRIPT = Path(__file__).with_name("pod_packets.sh")
_MACHINE = "-"
_NEIGHBOURS = 3
"""The most machines to which each sends. The answer tries the way back, so that covers every pair of up to seven."""


@dataclass(frozen=True, slots=True)
class Packet:
    """A packet of a `kind` from a container of a machine, or from that itself, to an address on the machine `to`."""

    machine: str
    container: str
    kind: str
    address: str
    to: str = ""

    @property
    def line(self) -> str:
        return f"{self.container} {self.kind} {self.address}"


async def pod_network_conditions(context: EnvironmentContext, cluster: ClusterContext) -> tuple[ConditionStatus, ...]:
    """The condition `PodsConnected`; none while a machine or the API does not answer, which is the fault then."""
    if not all(node.name in context.facts for node in cluster.blueprint.layout.nodes):
        return ()
    try:
        if not (packets := await _plan(cluster)):
            return ()
    except (Trouble, OSError, Unknown):
        return ()
    try:
        lost = await _send(context, cluster, packets, tries=1)
        return (await _try_again(context, cluster, lost) if lost else _connected(packets),)
    except (Trouble, OSError, Unknown) as trouble:
        return (ConditionStatus(PODS_CONNECTED, "Unknown", "CannotLook", str(trouble) or "no answer"),)


async def _try_again(context: EnvironmentContext, cluster: ClusterContext, first: Sequence[Packet]) -> ConditionStatus:
    """With new pods, as one may just have ended, and with small packets too."""
    packets = await _plan(cluster)
    packets += [replace(packet, kind="small") for packet in packets if packet.kind == "full"]
    machines = [*(name for packet in first for name in (packet.machine, packet.to)), *cluster.boot_ids]
    lost, firewalls = await watching_firewalls(context, machines, lambda: _send(context, cluster, packets, tries=3))
    return judge_packets(packets, lost, firewalls)


async def _plan(cluster: ClusterContext) -> list[Packet]:
    async with asyncio.timeout(API_SECONDS):
        api = await cluster.api()
        pods, policies = await asyncio.gather(
            api.list(paths.pods(), PodRow, fields="status.phase=Running"),
            api.list(paths.collection("networking.k8s.io/v1", "networkpolicies"), AnyRow),
        )
    guarded = {policy.metadata.namespace for policy in policies}
    usable = [pod for pod in pods if pod.metadata.namespace not in guarded and pod.spec.node_name in cluster.boot_ids]
    blueprint = cluster.blueprint
    gateways, dns = blueprint.layout.of("gateway"), blueprint.cluster.dns and "kube-system" not in guarded
    return list(plan_packets(usable, [node.name for node in gateways], blueprint.dns_service_address if dns else ""))


def plan_packets(pods: Iterable[PodRow], gateways: Sequence[str], dns: str) -> Iterator[Packet]:
    """From a pod of each machine: to another pod there, to pods of its neighbours, and to the DNS at this address.

    HAProxy connects from a gateway itself, so that sends to pods, too.
    """
    by_machine = _by_machine(pods)
    names, first = list(by_machine), {name: of_machine[0] for name, of_machine in by_machine.items()}
    count = min(_NEIGHBOURS, len(names) // 2)
    for index, (name, (sender, *local)) in enumerate(by_machine.items()):
        container = _container(sender)
        neighbours = [first[other] for other in (*names[index + 1 :], *names[:index])][:count]
        yield from (_echo(name, container, target) for target in (*local[:1], *neighbours))
        yield from [Packet(name, container, "dns", dns)] if dns else ()
    for gateway in gateways:
        yield from (_echo(gateway, _MACHINE, first[name]) for name in names[: 2 * _NEIGHBOURS] if name != gateway)


def _by_machine(pods: Iterable[PodRow]) -> dict[str, list[PodRow]]:
    """The pods of the pod network; those of the system first, which have no service mesh or sandbox."""
    by_machine: dict[str, list[PodRow]] = {}
    for pod in sorted(pods, key=lambda pod: (pod.spec.node_name, pod.metadata.namespace != "kube-system")):
        if pod_ready(pod) and _container(pod) and not (pod.spec.host_network or pod.metadata.deletion_timestamp):
            by_machine.setdefault(pod.spec.node_name, []).append(pod)
    return by_machine


def _container(pod: PodRow) -> str:
    ids = (status.container_id.rpartition("/")[2] for status in pod.status.container_statuses if status.state.running)
    return next((each for each in ids if each.isalnum() and pod.status.pod_ip), "")


def _echo(machine: str, container: str, target: PodRow) -> Packet:
    return Packet(machine, container, "full", target.status.pod_ip, target.spec.node_name)


async def _send(
    context: EnvironmentContext, cluster: ClusterContext, packets: Sequence[Packet], tries: int
) -> list[Packet]:
    """The packets that got no answer."""
    head = f"{tries} {_question(f'kubernetes.default.svc.{cluster.blueprint.cluster.dns_domain}')}"
    script = _SCRIPT.read_text(encoding="utf-8")

    async def send_from(machine: str) -> list[Packet]:
        own = [packet for packet in packets if packet.machine == machine]
        lines = "".join(f"{line}\n" for line in (head, *(packet.line for packet in own)))
        completed = await (await context.connections.get(machine)).run(script, stdin=lines, timeout=15)
        return [packet for packet in own if f"{packet.line} failed" in completed.stdout.splitlines()]

    results = await asyncio.gather(*map(send_from, dict.fromkeys(packet.machine for packet in packets)))
    return [packet for lost in results for packet in lost]


def _question(name: str) -> str:
    """A DNS query for a name's address, in the escapes of printf."""
    import dns.message

    return "".join(f"\\{byte:03o}" for byte in dns.message.make_query(name, "A").to_wire())


def _connected(packets: Sequence[Packet]) -> ConditionStatus:
    kinds = {packet.kind for packet in packets}
    machines = {name for packet in packets for name in (packet.machine, packet.to) if name}
    facts = ["full-sized packets pass"] * ("full" in kinds) + ["pods get answers from the DNS"] * ("dns" in kinds)
    return ConditionStatus(
        PODS_CONNECTED, "True", "PacketsPass", f"{' and '.join(facts)}, on {counted(len(machines), 'machine')}"
    )


def judge_packets(
    packets: Sequence[Packet], lost: Sequence[Packet], firewalls: Mapping[str, Firewall]
) -> ConditionStatus:
    """The condition for the `lost` ones among the packets. It is an outage if no pod gets an answer from the DNS."""
    broken = [packet for packet in lost if packet.kind == "small" and replace(packet, kind="full") in lost]
    too_large = [packet for packet in lost if packet.kind == "full"]
    unanswered = [packet for packet in lost if packet.kind == "dns"]
    if not (too_large or unanswered):
        return _connected(packets)
    is_outage = 0 < len(unanswered) == sum(packet.kind == "dns" for packet in packets)
    involved = Counter(name for packet in too_large or lost for name in {packet.machine, packet.to})
    near = sorted(firewalls.values(), key=lambda firewall: -involved[firewall.machine])
    if broken:
        message = f"no packets pass {_pairs(broken)}; {blame(near, ()) or suspicion(near)}"
    elif too_large:
        advice = blame(near, ()) or "give all machines the same MTU, and none above the network's"
        message = f"full-sized packets do not pass {_pairs(too_large)}, but small ones do; {advice}"
    else:
        advice = blame(near, (53,)) or "see the logs of coredns in kube-system, and of kube-proxy there"
        message = f"pods on {', '.join(packet.machine for packet in unanswered)} get no answer from the DNS; {advice}"
    return ConditionStatus(PODS_CONNECTED, "False", "Unreachable" if is_outage else "PacketsLost", message)


def _pairs(packets: Sequence[Packet]) -> str:
    """The machines between which packets are lost, beginning with the one that most of the pairs have."""
    pairs = {frozenset((packet.machine, packet.to)) for packet in packets}
    counts = Counter(name for pair in pairs for name in pair)
    worst = min(counts, key=lambda name: (-counts[name], name))
    others = sorted(name for pair in pairs if worst in pair for name in pair - {worst})
    return f"between pods on {worst}" + (f" and {', '.join(others)}" if others else "")
