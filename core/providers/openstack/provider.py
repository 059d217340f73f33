"""The provider `openstack`, which implements the provider interface."""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report
from core.machines.artifacts import Artifacts
from core.model.ports.allocation import ALL_PORTS
from core.model.schema.providers import OpenStack
from core.model.schema.role import EXTRA_ROLES
from core.providers.base import CloudMachine, MachineSpec, Obstacle, OpenPort
from core.providers.factory import ProviderContext
from core.providers.openstack.addons.claim_volumes import ClaimVolumes
from core.providers.openstack.addons.leftovers import ClusterLeftovers
from core.providers.openstack.addons.services import ClusterServices
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.login import CloudLogin
from core.providers.openstack.compute import server_creation
from core.providers.openstack.compute.boot_volumes import Volumes
from core.providers.openstack.compute.infrastructure import InfrastructureManager, Placement
from core.providers.openstack.compute.machines import to_cloud_machines
from core.providers.openstack.compute.server_groups import ServerGroups
from core.providers.openstack.compute.servers import Servers, current_server, require_reachable
from core.providers.openstack.networking.floating_addresses import (
    FloatingAddresses,
    floating_addresses,
    mismatched_addresses,
    wants_floating,
)
from core.providers.openstack.networking.networks import Networks
from core.providers.openstack.networking.ports import Ports, PortSpec
from core.providers.openstack.networking.removal import describe_remaining, remove_groups, remove_infrastructure
from core.providers.openstack.networking.security_groups import SecurityGroups, role_spec, role_specs
from core.providers.openstack.networking.shared_addresses import SharedAddresses
from core.providers.openstack.objects.architecture import image_architecture
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.listing import list_machines, require_all_cells
from core.providers.openstack.objects.names import MADE_IN, Marks
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.objects.records import FloatingAddress, Infrastructure, MachineResources, Port, Server
from core.providers.openstack.objects.untagged import untagged
from core.providers.openstack.preflight.queries import Preflight
from core.providers.openstack.preflight.reusable import find_reusable
from core.providers.systems import stated_system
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

    def __init__(self, marks: Marks, provider: OpenStack, calls: Calls | None = None) -> None:
        self._marks = marks
        self._provider = provider
        self._calls = calls or Calls(CloudLogin(provider.cloud, provider.region, provider.project))
        self._creator = creator = Creator(self._calls, marks)
        self._networks = Networks(self._calls, creator, marks, provider)
        self._groups = SecurityGroups(self._calls, creator, marks, provider)
        self._server_groups = ServerGroups(self._calls, marks, provider)
        self._infrastructure = InfrastructureManager(
            self._calls,
            marks,
            provider,
            networks=self._networks,
            groups=self._groups,
            server_groups=self._server_groups,
        )
        self._offerings = Offerings(self._calls)
        self._preflight = Preflight(self._calls, provider, self._offerings, self._networks)
        self.services = ClusterServices(self._calls, marks, provider, self._offerings, self._networks)
        self._ports = Ports(self._calls, creator, marks)
        self._floating = FloatingAddresses(self._calls, creator, marks, self._networks)
        self._shared = SharedAddresses(self._ports, self._floating, marks)
        self.shared_floating: dict[str, str] = {}
        self._servers = Servers(self._calls, marks)
        self._volumes = Volumes(self._calls, marks)
        self._all = SharedRequest(lambda: list_machines(self._calls, marks))
        self._last: MachineResources | None = None
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def preflight(self, specs: Sequence[MachineSpec]) -> list[Obstacle]:
        """Check quotas, names and sizes for these machines, without creating anything."""
        machines, infrastructure = await asyncio.gather(self._list_machines(), self._infrastructure.current())
        missing = Counter(self._infrastructure.missing_counts(role_specs(specs), infrastructure))
        missing.update(self._shared.missing_counts(specs, machines))
        return await self._preflight.obstacles(specs, find_reusable(specs, machines, self._marks), missing)

    async def architectures(self, specs: Sequence[MachineSpec]) -> set[str]:
        """Those that the machines' images state."""
        names = {dict(spec.options).get("image", "") for spec in specs} - {""}
        return {image_architecture(await self._offerings.image(name)) for name in names} - {""}

    async def systems(self, specs: Sequence[MachineSpec]) -> dict[str, str]:
        """Those that the machines' images state."""
        names = {dict(spec.options).get("image", "") for spec in specs} - {""}
        properties = {name: dict((await self._offerings.image(name)).properties) for name in sorted(names)}
        stated = {
            name: stated_system(values.get("os_distro", ""), values.get("os_version", ""))
            for name, values in properties.items()
        }
        return {name: system for name, system in stated.items() if system}

    async def machines(self) -> dict[str, CloudMachine]:
        """All machines of the environment by name, listed with three calls."""
        return to_cloud_machines(await self._list_machines(), self._marks, self._provider.user)

    async def create(self, spec: MachineSpec, report: Report) -> CloudMachine:
        """Create the machine, or restore and start an existing one.

        Raises:
            Refusal: the cloud cannot create it as declared.
            Transient: it may succeed later.
        """
        async with self._locks[spec.name]:
            placement, resources = await asyncio.gather(
                self._infrastructure.placement(role_specs([spec]), report), self._list_machines()
            )
            port = await self._ensure_port(spec, placement, resources, report)
            await self._shared.allow(spec, port)
            floating = await self._ensure_floating(spec, port, resources, report)
            addresses = (floating,) if floating else ()
            await self._add_missing_tags(MachineResources((), (port,), addresses), self._infrastructure.empty)
            server = await self._ensure_server(spec, placement, port, resources, report)
            created = MachineResources((server,), (replace(port, device=server.id),), addresses)
            return to_cloud_machines(created, self._marks, self._provider.user)[spec.name]

    async def restart(self, name: str, report: Report) -> None:
        """Reboot the machine's server without asking its operating system, or start it."""
        async with self._locks[name]:
            if server := current_server(name, (await self._list_machines()).servers_of(name)):
                await self._servers.restart(name, server, report)

    async def delete(self, name: str, report: Report) -> None:
        """Delete a machine's floating address, server and port, in this order, and check that they are gone."""
        async with self._locks[name]:
            resources = await self._list_machines()
            require_reachable(resources.servers_of(name))
            port = resources.port(self._marks.port_name(name))
            await asyncio.gather(
                *(self._release(floating, report) for floating in floating_addresses(resources, name, port))
            )
            await asyncio.gather(*(self._servers.delete(server, report) for server in resources.servers_of(name)))
            if port is not None:
                await self._ports.delete(port)
            self._require_gone(name, await self._list_machines())

    async def remove_all(self, report: Report, *, claims: bool = False) -> None:
        """Remove everything with the environment's mark and check with a final listing that nothing is left.

        The volumes of claims stay, unless `claims` is set; they then go last, when nothing else can fail.

        Raises:
            Transient: something is still in use or being deleted.
        """
        await require_all_cells(self._calls)
        resources = await self._list_machines()
        await asyncio.gather(*(self._release(floating, report) for floating in resources.floating))
        await asyncio.gather(*(self._servers.delete(server, report) for server in resources.servers))
        await self._remove_cluster_leftovers("", report, keeps_claims=not claims)
        await self._volumes.delete_leftovers(report, used=self._provider.boot_volume is not None)
        await asyncio.gather(*(self._ports.delete(port) for port in resources.ports))
        await remove_infrastructure(self._calls, self._marks, await self._infrastructure.list_all(), report)
        await require_all_cells(self._calls)
        remaining = describe_remaining(*await asyncio.gather(self._list_machines(), self._infrastructure.list_all()))
        if remaining:
            raise Transient(f"still there: {', '.join(remaining)}", where=f"cloud {self._provider.cloud}")
        if claims and "cinder" in await self.services.offered():
            await ClaimVolumes(self._calls, self._marks).delete(report)
        report(f"all resources of {self._marks.environment} removed from cloud {self._provider.cloud}")

    async def close(self) -> None:
        await self._calls.close()

    async def network_changes(self, specs: Sequence[MachineSpec]) -> list[Change]:
        """Changes of the network and groups, and of the ports' floating addresses, groups and tags."""
        resources = self._last or await self._list_machines()
        changes = await self._infrastructure.changes(role_specs(specs))
        floating = mismatched_addresses(specs, resources, self._marks)
        changes += [Change("update", f"floating address of {spec.name}") for spec, _ in floating]
        grouped = await self._wrong_groups(specs, resources)
        changes += [Change("update", f"security groups of {name}") for name, _, _ in grouped]
        changes += self._shared.changes(specs, resources)
        without_tags = untagged(resources, await self._infrastructure.current(), self._marks)
        return changes + [Change("update", f"tags of {resource.name}") for resource in without_tags]

    async def create_network(self, specs: Sequence[MachineSpec], report: Report) -> None:
        """Apply these changes."""
        location = await self._infrastructure.ensure(role_specs(specs), report)
        resources = await self._list_machines()
        floating, grouped = (
            mismatched_addresses(specs, resources, self._marks),
            await self._wrong_groups(specs, resources),
        )
        await asyncio.gather(
            *(self._floating.correct(mismatch, resources, report) for mismatch in floating),
            *(self._ports.set_groups(*mismatch, report) for mismatch in grouped),
        )
        await self._shared.ensure(specs, location, resources, report)
        if await self._add_missing_tags(resources, await self._infrastructure.current()):
            self._infrastructure.invalidate()
        self._last = None

    async def former_role_changes(self, specs: Sequence[MachineSpec]) -> list[Change]:
        """The control planes that are still in the security group of workers or gateways."""
        grouped = await self._wrong_groups(specs, self._last or await self._list_machines(), closing=True)
        return [Change("update", f"security groups of {name}", after="without former roles") for name, _, _ in grouped]

    async def close_former_roles(self, specs: Sequence[MachineSpec], report: Report) -> None:
        """Apply these changes."""
        for mismatch in await self._wrong_groups(specs, await self._list_machines(), closing=True):
            await self._ports.set_groups(*mismatch, report)
        self._last = None

    async def port_changes(self, component: str, ports: Sequence[OpenPort]) -> list[Change]:
        """The changes of rules after which exactly these published ports are open."""
        infrastructure, network = await self._infrastructure.current(), await self._infrastructure.cidr()
        return self._groups.port_changes(component, ports, infrastructure, network)

    async def open_ports(self, component: str, ports: Sequence[OpenPort], report: Report) -> None:
        """Open exactly these published ports and close all others."""
        infrastructure, network = await self._infrastructure.current(fresh=True), await self._infrastructure.cidr()
        await self._groups.open_ports(component, ports, infrastructure, network, report)
        self._infrastructure.invalidate()

    async def leftover_changes(self, component: str) -> list[Change]:
        """The deletions of a removed component's groups."""
        infrastructure = await self._infrastructure.current()
        groups = [
            Change("delete", f"security group {group.name}") for group in self._groups.of(component, infrastructure)
        ]
        return groups + [
            Change("delete", f"server group {group.name}")
            for group in self._server_groups.of(component, infrastructure)
        ]

    async def remove_leftovers(self, component: str, report: Report) -> None:
        """Remove what a removed component has left; its groups last, since they show that something is left."""
        await self._remove_cluster_leftovers(component, report)
        infrastructure = await self._infrastructure.current(fresh=True)
        await remove_groups(self._calls, self._marks, self._groups.of(component, infrastructure), report)
        for group in self._server_groups.of(component, infrastructure):
            await self._server_groups.delete(group)
        self._infrastructure.invalidate()

    async def console(self, name: str) -> str:
        """The last lines of a machine's console, empty if it has no server."""
        servers = (await self._list_machines()).servers_of(name)
        return await self._servers.console(servers[0]) if servers else ""

    async def _remove_cluster_leftovers(self, cluster: str, report: Report, *, keeps_claims: bool = True) -> None:
        """Remove the login and load balancers of a cluster that has no machines any more; for "", of all."""
        offered = await self.services.offered()
        if "octavia" in offered:
            await ClusterLeftovers(self._calls, self._marks, cluster).remove_balancers(report)
        if "cinder" in offered and keeps_claims:
            await ClaimVolumes(self._calls, self._marks, cluster).report_kept(self._provider, report)
        if offered:
            await self.services.remove_login(cluster, report)

    async def _wrong_groups(
        self, specs: Sequence[MachineSpec], resources: MachineResources, *, closing: bool = False
    ) -> list[tuple[str, Port, tuple[str, ...]]]:
        """The machines whose ports are in the wrong security groups, each with its port and the right groups.

        With `closing`, only the groups of former roles count as wrong; without it, those are the only ones that do not.
        """
        infrastructure = await self._infrastructure.current()
        pairs = [(spec, resources.port(self._marks.port_name(spec.name))) for spec in specs]
        desired = [
            (spec.name, port, self._right_groups(spec, port, infrastructure, closing=closing))
            for spec, port in pairs
            if port
        ]
        return [(name, port, groups) for name, port, groups in desired if port.groups != groups]

    def _right_groups(
        self, spec: MachineSpec, port: Port, existing: Infrastructure, *, closing: bool
    ) -> tuple[str, ...]:
        possible = [role_spec(spec, role) for role in EXTRA_ROLES if spec.role == "control-plane"]
        needed, present = {*self._infrastructure.groups_of(role_specs([spec]), existing)}, {*port.groups}
        former = present & {*self._infrastructure.groups_of(possible, existing)} - needed
        return tuple(sorted(present - former if closing else needed | former))

    async def _list_machines(self) -> MachineResources:
        self._last = await self._all.answer()
        self.shared_floating.clear()
        self.shared_floating.update(self._shared.public(self._last))
        return self._last

    async def _ensure_port(
        self, spec: MachineSpec, placement: Placement, resources: MachineResources, report: Report
    ) -> Port:
        desired = PortSpec(spec.name, placement.location, placement.groups, dict(spec.options).get("address"))
        return await self._ports.ensure(desired, resources, report)

    async def _ensure_floating(
        self, spec: MachineSpec, port: Port, resources: MachineResources, report: Report
    ) -> FloatingAddress | None:
        if wants_floating(spec):
            return await self._floating.ensure(spec.name, port, resources, report)
        await self._floating.correct((spec, port), resources, report)
        return None

    async def _ensure_server(
        self, spec: MachineSpec, placement: Placement, port: Port, resources: MachineResources, report: Report
    ) -> Server:
        existing = resources.servers_of(spec.name)
        await server_creation.reattach_port(self._calls, self._marks, existing, port, report)

        async def create_server(generation: int) -> Server:
            fields = await server_creation.server_fields(
                spec,
                self._provider,
                self._marks,
                self._offerings,
                placement=placement,
                port=port,
                generation=generation,
            )
            report(f"creating server {fields['name']}")
            return await server_creation.create_server(self._calls, self._marks, fields)

        return await self._servers.ensure_running(spec.name, existing, spec.generation, create_server, report)

    async def _add_missing_tags(self, resources: MachineResources, infrastructure: Infrastructure) -> int:
        """Tag objects whose creation was interrupted before the tagging; returns their number."""
        without_tags = list(untagged(resources, infrastructure, self._marks))
        await asyncio.gather(*(self._creator.add_tags(resource) for resource in without_tags))
        return len(without_tags)

    async def _release(self, floating: FloatingAddress, report: Report) -> None:
        await self._floating.delete(floating)
        report(f"floating address {floating.address} released")

    def _require_gone(self, name: str, resources: MachineResources) -> None:
        port = resources.port(self._marks.port_name(name))
        remaining = describe_remaining(
            MachineResources(
                tuple(resources.servers_of(name)),
                (port,) if port else (),
                tuple(floating_addresses(resources, name, port)),
            ),
            self._infrastructure.empty,
        )
        if remaining:
            raise Transient(f"still there: {', '.join(remaining)}", where=name)
