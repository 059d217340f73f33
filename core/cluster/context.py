"""The context of one cluster's steps: its blueprint and access to its provider, machines and API."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TypeVar, cast

from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.blueprint import Blueprint, quirks_of
from core.cluster.spec.membership import Member, quorum
from core.cluster.spec.update_order import UpdateOrder
from core.cluster.spec.versions import recorded_versions
from core.kube.client.api import Cluster, Object
from core.machines.observed import HostFacts
from core.machines.ssh.connection import Connection
from core.model.schema.role import Role
from core.providers.base import CloudMachine
from core.providers.machine_context import MachineContext, Node, single_change
from core.support.deadlines import SLOW_ANSWER
from core.support.errors import Transient, Trouble, Unknown, Unreachable
from core.support.racing import staggered_race

__all__ = ["API_SERVER", "ETCD", "ETCD_ROSTER", "ETCD_STARTED", "ClusterContext", "single_change"]

API_SERVER, ETCD = "kube-apiserver.service", "etcd.service"
_OUT = ("stopped", "hung")

ETCD_STARTED = "etcd-up"
"""Key in the store: whether the cluster's etcd was ever up. If so, it must never be bootstrapped again."""

ETCD_ROSTER = "etcd-roster"
"""Key in the store: names of the nodes that bootstrapped, or are about to bootstrap, this cluster's etcd."""

_VOTER_DELAY = 2.0
"""Seconds without an answer after which the next voter is asked as well."""

_API_TIMEOUT = 5.0
"""Seconds to wait for the API if no control plane has answered over SSH."""

Answer = TypeVar("Answer")


def _no_voter(cluster: str) -> Trouble:
    return Transient("no other machine with etcd is running", where=cluster)


@dataclass(slots=True, kw_only=True)
class ClusterContext(MachineContext):
    """One cluster of an environment; the blueprint also holds its machines' addresses and quirks.

    `boot_ids` has an entry for each machine whose facts were gathered. `as_installed` is true in a deployment that
    brings no new versions and drains no node. `former_roles` are, by machine, those whose settings it keeps until it
    has handed them over. The machines in `keeping_settings` get no declared settings in this run. `arriving` are
    the workers that are not in service yet, and will be; `update_order` has the nodes that are. `members` are etcd's:
    None if it was never up, empty if it does not answer. `addons` are the names of the enabled add-ons.
    `host_paths` are those that declared applications may write to; the pods in `release_namespaces` may have more.
    `claim_pools` has the pool of each declared pod, or "", by its claims as "namespace/name".
    `irreplaceable` are the ids of the containers whose data stays in anonymous volumes during this run.
    """

    blueprint: Blueprint
    api: Callable[[], Awaitable[Cluster]]
    boot_ids: dict[str, str] = field(default_factory=dict)
    as_installed: bool = False
    former_roles: dict[str, list[Role]] = field(default_factory=dict)
    keeping_settings: frozenset[str] = frozenset()
    arriving: frozenset[str] = frozenset()
    update_order: UpdateOrder = field(default_factory=UpdateOrder)
    members: Sequence[Member] | None = None
    addons: frozenset[str] = frozenset()
    host_paths: Sequence[str] = ()
    release_namespaces: Sequence[str] = ()
    claim_pools: Mapping[str, str] = field(default_factory=dict)
    irreplaceable: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        return self.component

    def installed_version(self, component: str) -> str:
        """A component's version as of the last deployment; the blueprint's may be newer already."""
        stored = self.store.values.all(self.environment, self.name)
        return recorded_versions(stored).get(component, self.blueprint.versions[component])

    def is_reachable(self, node: Node) -> bool:
        """Whether a machine answered when the run gathered facts; true before it has."""
        return not self.boot_ids or node.name in self.boot_ids

    @property
    def first_control_plane(self) -> Node:
        """The first reachable control plane, whose steps the cluster-wide steps wait for."""
        control_planes = self.blueprint.layout.control_planes
        return next((node for node in control_planes if self.is_reachable(node)), control_planes[0])

    @property
    def api_exists(self) -> bool:
        """Whether the machine of any API server is running."""
        return any(self.exists(node) for node in self.blueprint.layout.api_servers)

    def is_out(self, machine: str, unit: str) -> bool:
        """Whether a status knows that asking this daemon is a waste of time."""
        return self.is_silent(machine) or self.ailment(machine, unit) in _OUT

    def api_candidates(self) -> Sequence[Node]:
        """The control planes whose address is known, else the first one, whose absence is then the error.

        Raises:
            Unreachable: a status knows that none can answer.
        """
        control_planes, voters = self.blueprint.layout.api_servers, self.blueprint.voters
        known = [node for node in control_planes if node.name in self.blueprint.addresses] or control_planes[:1]
        if sum(self.ailment(name, ETCD) not in _OUT for name in voters) < quorum(len(voters)):
            raise Unreachable("the API server cannot answer without etcd", where=self.name)
        # An API server uses only the etcd of its own machine.
        if living := [node for node in known if not any(self.is_out(node.name, unit) for unit in (API_SERVER, ETCD))]:
            return living
        names = ", ".join(node.name for node in known)
        raise Unreachable(f"the API server does not answer on {names}", where=self.name)

    async def listed(self, path: str, fields: str = "") -> list[Object]:
        """The objects at a path; none if the API is down. It is waited for longer if a control plane has answered."""
        if not self.api_exists:
            return []
        is_up = any(node.name in self.boot_ids for node in self.blueprint.layout.api_servers)
        try:
            async with asyncio.timeout(SLOW_ANSWER if is_up else _API_TIMEOUT):
                return list(await (await self.api()).list(path, dict, fields=fields))
        except (Trouble, OSError, Unknown):
            return []

    async def voter(self, *, exclude: str = "") -> Connection:
        """A connection to a machine whose etcd answers, for changes; never the one named `exclude`.

        Raises:
            Trouble: no voter answers.
        """

        async def if_answering(connection: Connection) -> Connection:
            await etcdctl(connection, "member list")
            return connection

        return await self._ask([node for node in self._running_voters() if node.name != exclude], if_answering)

    async def ask_voter(
        self, query: Callable[[Connection], Awaitable[Answer]], *, exclude: Collection[str] = ()
    ) -> Answer:
        """The first answer from any voter but those in `exclude`; the next one is asked when one fails or is slow.

        Raises:
            Trouble: no voter answers; this is the last one's error.
        """
        return await self._ask([node for node in self._running_voters() if node.name not in exclude], query)

    async def ask_control_plane(self, query: Callable[[Connection], Awaitable[Answer]]) -> Answer:
        """The first answer from any control plane, including those being removed.

        Raises:
            Trouble: none answers; this is the last one's error.
        """
        control_planes = self.blueprint.layout.api_servers
        return await self._ask([node for node in control_planes if self.exists(node)] or control_planes[:1], query)

    async def _ask(self, nodes: Sequence[Node], query: Callable[[Connection], Awaitable[Answer]]) -> Answer:
        async def ask(node: Node) -> Answer:
            return await query(await self.connect(node))

        # Machines that were unreachable at the start of the run probably still are.
        ordered = sorted(nodes, key=lambda node: (not self.is_reachable(node), self.is_out(node.name, ETCD)))
        queries = [partial(ask, node) for node in ordered]
        answer, winner, failures = await staggered_race(queries, _VOTER_DELAY)
        if winner is None:
            raise next((failure for failure in reversed(failures) if failure is not None), _no_voter(self.name))
        return cast("Answer", answer)

    def _running_voters(self) -> list[Node]:
        """The running machines that may vote: control planes, those that bootstrapped etcd, then their replacements.

        Before etcd's bootstrap this is only the first control plane.
        """
        roster = self.store.values.get(self.environment, self.name, ETCD_ROSTER, [])
        layout = self.blueprint.layout
        current = self.blueprint.voters if roster else (layout.nodes[0].name,)
        names = {*roster, *current, *(node.name for node in layout.api_servers if roster)}
        voters = [node for node in (*layout.nodes, *layout.leaving) if node.name in names]
        voters.sort(key=lambda node: (not node.is_control_plane, node.name not in roster))
        return [node for node in voters if self.exists(node)] or [layout.nodes[0]]

    def record(self, node: Node, machine: CloudMachine) -> None:
        """Store a machine that the provider created."""
        if machine.address:
            self.blueprint.addresses[node.name] = machine.address
        self.blueprint.floating.pop(node.name, None)
        if machine.floating:
            self.blueprint.floating[node.name] = machine.floating
        MachineContext.record(self, node, machine)

    def forget(self, node: Node) -> None:
        """Delete the record of a removed machine."""
        self.blueprint.addresses.pop(node.name, None)
        MachineContext.forget(self, node)

    def record_facts(self, node: Node, facts: HostFacts) -> None:
        """Store a machine's quirks and boot id; as it answers, it may exchange programs with the others."""
        self.blueprint.quirks[node.name] = quirks_of(facts)
        self.boot_ids[node.name] = facts.boot_id
        if address := self.blueprint.addresses.get(node.name):
            self.connections.introduce(self.component, node.name, address)
