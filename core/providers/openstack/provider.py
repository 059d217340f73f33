"""The provider `openstack`, which implements the provider interface."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report
from core.machines.artifacts import Artifacts
from core.model.ports.allocation import ALL_PORTS
from core.model.schema.providers import OpenStack
from core.providers.base import CloudMachine, MachineSpec, Obstacle, OpenPort
from core.providers.factory import ProviderContext
from core.providers.openstack.addons.leftovers import ClusterLeftovers
from core.providers.openstack.addons.services import ClusterServices
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.login import Login
from core.providers.openstack.compute import server_creation
from core.providers.openstack.compute.boot_volumes import Volumes
from core.providers.openstack.compute.infrastructure import InfrastructureManager, Placement
from core.providers.openstack.compute.machines import to_cloud_machines
from core.providers.openstack.compute.server_groups import ServerGroups
from core.providers.openstack.compute.servers import Servers, require_reachable
from core.providers.openstack.networking.floating_addresses import (
    FloatingAddresses,
    floating_addresses,
    mismatched_addresses,
    wants_floating,
)
from core.providers.openstack.networking.networks import Networks
from core.providers.openstack.networking.ports import Ports, PortSpec
from core.providers.openstack.networking.removal import describe_remaining, remove_groups, remove_infrastructure
from core.providers.openstack.networking.security_groups import Groups, role_spec, role_specs
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.listing import list_machines, require_all_cells
from core.providers.openstack.objects.names import MADE_IN, Marks
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.objects.records import Floating, Infrastructure, Machines, Port, Server
from core.providers.openstack.objects.untagged import untagged
from core.providers.openstack.preflight.queries import Checks
from core.providers.openstack.preflight.reusable import find_reusable
from core.store.home import home_identity
from core.support.errors import Transient
from core.support.shared_requests import SharedRequest


def open_provider(context: ProviderContext) -> OpenStackCloud:
    """The provider of an environment whose document says `kind: openstack`."""
    name, store = context.environment.name, context.store
    assert isinstance(context.environment.provider, OpenStack)
    identity = store.environments.ensure(name).id.replace("-", "")[:12]
    # Objects in a cloud keep the mark of the home that created them, even if the environment has moved since.
    home = store.values.get(name, "", MADE_IN) or home_identity(store.home)
    return OpenStackCloud(Marks(name, identity, home), context.environment.provider)


class OpenStackCloud:
    """The machines of one environment as servers of a project.

    Every object carries the environment's mark; objects without it are never changed.
    """

    kind = "openstack"
    simulated = False
    keeps_machines = False
    gateway_ports = ALL_PORTS
    artifacts: Artifacts | None = None

    def __init__(self, marks: Marks, wanted: OpenStack, calls: Calls | None = None) -> None:
        self._marks = marks
        self._wanted = wanted
        self._calls = calls or Calls(Login(wanted.cloud, wanted.region, wanted.project))
        self._creator = creator = Creator(self._calls, marks)
        self._networks = Networks(self._calls, creator, marks, wanted)
        self._groups = Groups(self._calls, creator, marks, wanted)
        self._server_groups = ServerGroups(self._calls, marks, wanted)
        self._infrastructure = InfrastructureManager(
            self._calls,
            marks,
            wanted,
            networks=self._networks,
            groups=self._groups,
            server_groups=self._server_groups,
        )
        self._catalogue = Offerings(self._calls)
        self._checks = Checks(self._calls, wanted, self._catalogue, self._networks)
        self.services = ClusterServices(self._calls, marks, self._catalogue, self._networks)
        self._ports = Ports(self._calls, creator, marks)
        self._floating = FloatingAddresses(self._calls, creator, marks, self._networks)
        self._servers = Servers(self._calls, marks)
        self._volumes = Volumes(self._calls, marks)
        self._all = SharedRequest(lambda: list_machines(self._calls, marks))
        self._last: Machines | None = None
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def preflight(self, specs: Sequence[MachineSpec]) -> list[Obstacle]:
        """Check quotas, names and sizes for these machines, without creating anything."""
        machines, infrastructure = await asyncio.gather(self._look(), self._infrastructure.look())
        missing = self._infrastructure.missing_counts(role_specs(specs), infrastructure)
        return await self._checks.obstacles(specs, find_reusable(specs, machines, self._marks), missing)

    async def machines(self) -> dict[str, CloudMachine]:
        """All machines of the environment by name, listed with three calls."""
        return to_cloud_machines(await self._look(), self._marks, self._wanted.user)

    async def create(self, spec: MachineSpec, report: Report) -> CloudMachine:
        """Create the machine, or restore and start an existing one.

        Raises:
            Refusal: the cloud cannot create it as declared.
            Transient: it may succeed later.
        """
        async with self._locks[spec.name]:
            placement, found = await asyncio.gather(
                self._infrastructure.placement(role_spec(spec), report), self._look()
            )
            port = await self._ensure_port(spec, placement, found, report)
            floating = await self._ensure_floating(spec, port, found, report)
            addresses = (floating,) if floating else ()
            await self._add_missing_tags(Machines((), (port,), addresses), self._infrastructure.empty)
            server = await self._ensure_server(spec, placement, port, found, report)
            known = Machines((server,), (replace(port, device=server.id),), addresses)
            return to_cloud_machines(known, self._marks, self._wanted.user)[spec.name]

    async def delete(self, name: str, report: Report) -> None:
        """Delete a machine's floating address, server and port, in this order, and check that they are gone."""
        async with self._locks[name]:
            found = await self._look()
            require_reachable(found.servers_of(name))
            port = found.port(self._marks.port_name(name))
            await asyncio.gather(*(self._release(one, report) for one in floating_addresses(found, name, port)))
            await asyncio.gather(*(self._servers.delete(server, report) for server in found.servers_of(name)))
            if port is not None:
                await self._ports.delete(port)
            self._require_gone(name, await self._look())

    async def remove_all(self, report: Report) -> None:
        """Remove everything with the environment's mark and check with a final listing that nothing is left.

        Raises:
            Transient: something is still in use or being deleted.
        """
        await require_all_cells(self._calls)
        found = await self._look()
        await asyncio.gather(*(self._release(one, report) for one in found.floating))
        await asyncio.gather(*(self._servers.delete(server, report) for server in found.servers))
        await self._remove_of_cluster("", report)
        await self._volumes.delete_leftovers(report, used=self._wanted.boot_volume is not None)
        await asyncio.gather(*(self._ports.delete(port) for port in found.ports))
        await remove_infrastructure(self._calls, self._marks, await self._infrastructure.everything(), report)
        await require_all_cells(self._calls)
        rest = describe_remaining(*await asyncio.gather(self._look(), self._infrastructure.everything()))
        if rest:
            raise Transient(f"still there: {', '.join(rest)}", where=f"cloud {self._wanted.cloud}")
        report(f"all resources of {self._marks.environment} removed from cloud {self._wanted.cloud}")

    async def close(self) -> None:
        await self._calls.close()

    async def network_changes(self, specs: Sequence[MachineSpec]) -> list[Change]:
        """Changes of the network and groups, and of the ports' floating addresses, groups and tags."""
        found = self._last or await self._look()
        changes = await self._infrastructure.changes(role_specs(specs))
        floating = mismatched_addresses(specs, found, self._marks)
        changes += [Change("update", f"floating address of {spec.name}") for spec, _ in floating]
        grouped = await self._wrong_groups(specs, found)
        changes += [Change("update", f"security groups of {name}") for name, _, _ in grouped]
        bare = untagged(found, await self._infrastructure.look(), self._marks)
        return changes + [Change("update", f"tags of {one.name}") for one in bare]

    async def create_network(self, specs: Sequence[MachineSpec], report: Report) -> None:
        """Apply these changes."""
        await self._infrastructure.ensure(role_specs(specs), report)
        found = await self._look()
        floating, grouped = mismatched_addresses(specs, found, self._marks), await self._wrong_groups(specs, found)
        await asyncio.gather(
            *(self._floating.correct(one, found, report) for one in floating),
            *(self._ports.set_groups(*one, report) for one in grouped),
        )
        if await self._add_missing_tags(found, await self._infrastructure.look()):
            self._infrastructure.forget()
        self._last = None

    async def port_changes(self, component: str, ports: Sequence[OpenPort]) -> list[Change]:
        """The changes of rules after which exactly these published ports are open."""
        infrastructure, network = await self._infrastructure.look(), await self._infrastructure.range()
        return self._groups.port_changes(component, ports, infrastructure, network)

    async def open_ports(self, component: str, ports: Sequence[OpenPort], report: Report) -> None:
        """Open exactly these published ports and close all others."""
        infrastructure, network = await self._infrastructure.look(fresh=True), await self._infrastructure.range()
        await self._groups.open_ports(component, ports, infrastructure, network, report)
        self._infrastructure.forget()

    async def leftover_changes(self, component: str) -> list[Change]:
        """The deletions of a removed component's groups."""
        infrastructure = await self._infrastructure.look()
        groups = [Change("delete", f"security group {one.name}") for one in self._groups.of(component, infrastructure)]
        return groups + [
            Change("delete", f"server group {one.name}") for one in self._server_groups.of(component, infrastructure)
        ]

    async def remove_leftovers(self, component: str, report: Report) -> None:
        """Remove what a removed component has left; its groups last, since they show that something is left."""
        await self._remove_of_cluster(component, report)
        infrastructure = await self._infrastructure.look(fresh=True)
        await remove_groups(self._calls, self._marks, self._groups.of(component, infrastructure), report)
        for group in self._server_groups.of(component, infrastructure):
            await self._server_groups.delete(group)
        self._infrastructure.forget()

    async def console(self, name: str) -> str:
        """The last lines of a machine's console, empty if it has no server."""
        servers = (await self._look()).servers_of(name)
        return await self._servers.console(servers[0]) if servers else ""

    async def _remove_of_cluster(self, cluster: str, report: Report) -> None:
        """Remove the login and load balancers of a cluster that has no machines any more; for "", of all."""
        offered, left = await self.services.offered(), ClusterLeftovers(self._calls, self._marks, cluster)
        if "octavia" in offered:
            await left.remove_balancers(report)
        if "cinder" in offered:
            await left.report_volumes(report)
        if offered:
            await self.services.remove_login(cluster, report)

    async def _wrong_groups(
        self, specs: Sequence[MachineSpec], found: Machines
    ) -> list[tuple[str, Port, tuple[str, ...]]]:
        """Machines whose ports are in the wrong groups, with the ports and the right groups."""
        infrastructure = await self._infrastructure.look()
        pairs = [(spec, found.port(self._marks.port_name(spec.name))) for spec in specs]
        wanted = [
            (spec.name, port, self._infrastructure.groups_of(role_spec(spec), infrastructure))
            for spec, port in pairs
            if port
        ]
        return [(name, port, groups) for name, port, groups in wanted if port.groups != groups]

    async def _look(self) -> Machines:
        self._last = await self._all.answer()
        return self._last

    async def _ensure_port(self, spec: MachineSpec, placement: Placement, found: Machines, report: Report) -> Port:
        wanted = PortSpec(spec.name, placement.location, placement.groups, dict(spec.options).get("address"))
        return await self._ports.ensure(wanted, found, report)

    async def _ensure_floating(self, spec: MachineSpec, port: Port, found: Machines, report: Report) -> Floating | None:
        if wants_floating(spec):
            return await self._floating.ensure(spec.name, port, found, report)
        await self._floating.correct((spec, port), found, report)
        return None

    async def _ensure_server(
        self, spec: MachineSpec, placement: Placement, port: Port, found: Machines, report: Report
    ) -> Server:
        there = found.servers_of(spec.name)
        await server_creation.reattach_port(self._calls, self._marks, there, port, report)

        async def make(generation: int) -> Server:
            fields = await server_creation.server_fields(
                spec, self._wanted, self._marks, self._catalogue, placement=placement, port=port, generation=generation
            )
            report(f"creating server {fields['name']}")
            return await server_creation.create_server(self._calls, self._marks, fields)

        return await self._servers.ensure_running(spec.name, there, spec.generation, make, report)

    async def _add_missing_tags(self, found: Machines, infrastructure: Infrastructure) -> int:
        """Tag objects whose creation was interrupted before the tagging; returns their number."""
        bare = list(untagged(found, infrastructure, self._marks))
        await asyncio.gather(*(self._creator.add_tags(one) for one in bare))
        return len(bare)

    async def _release(self, floating: Floating, report: Report) -> None:
        await self._floating.delete(floating)
        report(f"floating address {floating.address} released")

    def _require_gone(self, name: str, found: Machines) -> None:
        port = found.port(self._marks.port_name(name))
        rest = describe_remaining(
            Machines(
                tuple(found.servers_of(name)), (port,) if port else (), tuple(floating_addresses(found, name, port))
            ),
            self._infrastructure.empty,
        )
        if rest:
            raise Transient(f"still there: {', '.join(rest)}", where=name)
