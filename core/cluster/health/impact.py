"""Computes the impact of one machine's failure from a cluster's topology. Pure functions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import cycle, islice

from core.api.status import Impact
from core.cluster.spec.membership import quorum
from core.cluster.volumes.scheduling import Pod, fits
from core.kube.client.api import Object

_ANY_POD = Pod("", {}, {})


@dataclass(frozen=True, slots=True)
class Workload:
    """A workload's placement: the machine of each ready replica, and what a `replica` asks of a machine.

    The replicas of a `pinned` workload do not restart elsewhere by themselves.
    """

    machines: tuple[str, ...]
    pinned: bool = False
    replica: Pod = _ANY_POD


@dataclass(frozen=True)
class Topology:
    """A cluster's working machines by function, and the placement of its workloads and volumes.

    `members` counts all etcd voters, healthy or not; `volumes` maps each volume to its machine. `nodes` are the Node
    objects by name, and `other_pods` those that take room there beside the workloads' ready replicas.
    """

    api_servers: frozenset[str]
    voters: frozenset[str]
    members: int
    nodes: Mapping[str, Object]
    gateways: Mapping[str, str]
    """The public address of each gateway."""
    workloads: Mapping[str, Workload]
    volumes: Mapping[str, str]
    other_pods: Sequence[Pod] = ()

    def hosts(self, workload: Workload) -> list[str]:
        """The machines that could run a workload's replica if they were empty."""
        return [name for name in self.nodes if fits(workload.replica, name, self.nodes, ())]

    @cached_property
    def pods(self) -> list[Pod]:
        replicas = (replace(each.replica, node=name) for each in self.workloads.values() for name in each.machines)
        return [*self.other_pods, *replicas]


def impact_of(topology: Topology, machine: str) -> Impact:
    """The impact if this machine fails now."""
    loses_quorum = machine in topology.voters and len(topology.voters) - 1 < quorum(topology.members)
    loses_api = loses_quorum or topology.api_servers == {machine}
    alone = {name: workload for name, workload in topology.workloads.items() if {*workload.machines} == {machine}}
    movable = {name for name, workload in alone.items() if not (workload.pinned or loses_api)}
    restarting = movable & _placed_elsewhere(topology, machine, movable) if movable else set()
    elsewhere = {address for name, address in topology.gateways.items() if name != machine}
    return Impact(
        restarting=tuple(sorted(restarting)),
        stopping=tuple(sorted(alone.keys() - restarting)),
        data=tuple(sorted(name for name, holder in topology.volumes.items() if holder == machine)),
        api=loses_api,
        quorum=loses_quorum,
        addresses=tuple({topology.gateways.get(machine, "")} - elsewhere - {""}),
    )


def _placed_elsewhere(topology: Topology, machine: str, last: Collection[str]) -> set[str]:
    """The workloads of which a replica from this machine finds another one.

    The replicas compete for room in an order that nobody knows, so the workloads in question come `last`.
    """
    pods, placed = [pod for pod in topology.pods if pod.node != machine], set[str]()
    load = Counter({name: 0 for name in topology.nodes if name != machine})
    load.update(pod.node for pod in pods if pod.node in load)
    for name, workload in sorted(topology.workloads.items(), key=lambda item: (item[0] in last, item[0])):
        for _ in range(0 if workload.pinned else workload.machines.count(machine)):
            hosts = sorted(load, key=load.__getitem__)
            if host := next((each for each in hosts if fits(workload.replica, each, topology.nodes, pods)), ""):
                pods.append(replace(workload.replica, node=host))
                load[host] += 1
                placed.add(name)
    return placed


def rescheduled(planned: Topology, leaving: Iterable[str], replicas: Mapping[str, int]) -> Topology:
    """The expected topology after replicas have left the `leaving` machines and workloads are scaled to `replicas`."""
    gone = set(leaving)

    def placed(name: str, workload: Workload) -> Workload:
        staying = [machine for machine in workload.machines if machine not in gone]
        count = replicas.get(name, len(workload.machines))
        free = sorted(planned.hosts(workload), key=lambda host: (host in staying, host))
        distinct_first = [*dict.fromkeys(staying), *staying] if count < len(staying) else staying
        return replace(workload, machines=tuple(islice([*distinct_first, *islice(cycle(free), count)], count)))

    return replace(planned, workloads={name: placed(name, workload) for name, workload in planned.workloads.items()})


def new_risks(before: Topology, after: Topology) -> Impact:
    """The losses that one machine's failure could cause in the topology `after`, but not in `before`."""
    old, new = _at_risk(before), _at_risk(after)
    return Impact(
        restarting=tuple(name for name in new.restarting if name not in (*old.restarting, *old.stopping)),
        stopping=tuple(name for name in new.stopping if name not in old.stopping),
        api=new.api and not old.api,
        quorum=new.quorum and not old.quorum,
        addresses=new.addresses if len(before.gateways) > len(after.gateways) == 1 else (),
    )


def _at_risk(topology: Topology) -> Impact:
    used = (machine for workload in topology.workloads.values() for machine in workload.machines)
    impacts = [
        impact_of(topology, name) for name in {*used, *topology.api_servers, *topology.voters, *topology.gateways}
    ]
    return Impact(
        restarting=tuple(sorted(name for impact in impacts for name in impact.restarting)),
        stopping=tuple(sorted(name for impact in impacts for name in impact.stopping)),
        api=any(impact.api for impact in impacts),
        quorum=any(impact.quorum for impact in impacts),
        addresses=tuple(sorted(address for impact in impacts for address in impact.addresses)),
    )
