"""Computes the impact of one machine's failure from a cluster's topology. Pure functions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from itertools import cycle, islice

from core.api.status import Impact
from core.cluster.spec.membership import quorum


@dataclass(frozen=True, slots=True)
class Workload:
    """A workload's placement: the machine of each ready replica.

    The replicas of a `pinned` workload do not restart elsewhere by themselves.
    """

    machines: tuple[str, ...]
    pinned: bool = False
    tolerates_control_planes: bool = False


@dataclass(frozen=True, slots=True)
class Topology:
    """A cluster's working machines by function, and the placement of its workloads and volumes.

    `members` counts all etcd voters, healthy or not; `volumes` maps each volume to its machine.
    """

    api_servers: frozenset[str]
    voters: frozenset[str]
    members: int
    workers: frozenset[str]
    gateways: Mapping[str, str]
    """The public address of each gateway."""
    workloads: Mapping[str, Workload]
    volumes: Mapping[str, str]

    def hosts(self, workload: Workload) -> frozenset[str]:
        """The machines that may run a workload's replicas."""
        return self.workers | self.api_servers if workload.tolerates_control_planes else self.workers


def impact_of(topology: Topology, machine: str) -> Impact:
    """The impact if this machine fails now."""
    loses_quorum = machine in topology.voters and len(topology.voters) - 1 < quorum(topology.members)
    loses_api = loses_quorum or topology.api_servers == {machine}
    alone = {name: workload for name, workload in topology.workloads.items() if {*workload.machines} == {machine}}
    movable = {name for name, workload in alone.items() if not workload.pinned and topology.hosts(workload) - {machine}}
    restarting = set() if loses_api else movable
    elsewhere = {address for name, address in topology.gateways.items() if name != machine}
    return Impact(
        restarting=tuple(sorted(restarting)),
        stopping=tuple(sorted(alone.keys() - restarting)),
        data=tuple(sorted(name for name, holder in topology.volumes.items() if holder == machine)),
        api=loses_api,
        quorum=loses_quorum,
        addresses=tuple({topology.gateways.get(machine, "")} - elsewhere - {""}),
    )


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
