"""The steps for a cloud's network, security groups and open ports; other providers get none."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from core.engine.step import Change, Report, Step, component_step
from core.environment.context import EnvironmentContext
from core.model.phases import Phase
from core.model.schema.scope import Scope
from core.providers.base import ManagesNetwork, OpenPort


def cloud_network_steps(context: EnvironmentContext) -> list[Step]:
    """Create the network and the security groups."""
    cloud = context.cloud
    if not isinstance(cloud, ManagesNetwork):
        return []

    async def probe() -> Sequence[Change]:
        return await cloud.network_changes(context.machine_specs())

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await cloud.create_network(context.machine_specs(), report)
        # Addresses of machines may have come and gone with it; all steps share this mapping.
        context.machines.update(await context.cloud.machines())

    return [component_step(context.name, Phase.CLOUD_NETWORK, "create network and security groups", probe, apply)]


def former_roles_steps(context: EnvironmentContext, steps: Iterable[Step]) -> list[Step]:
    """Close the ports that were open for the extra roles of control planes, if any of these steps ends such a role."""
    cloud, ends_role = context.cloud, any(step.phase in (Phase.FORMER_WORKERS, Phase.FORMER_GATEWAYS) for step in steps)
    if not isinstance(cloud, ManagesNetwork) or not ends_role or context.as_installed:
        return []

    async def probe() -> Sequence[Change]:
        return await cloud.former_role_changes(context.machine_specs())

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await cloud.close_former_roles(context.machine_specs(), report)

    title = "take control planes out of their former security groups"
    return [component_step(context.name, Phase.FORMER_SECURITY_GROUPS, title, probe, apply)]


def ports_steps(context: EnvironmentContext, component: str, desired: Callable[[], Sequence[OpenPort]]) -> list[Step]:
    """Open exactly the ports that a component publishes; `desired` is called at each probe."""
    cloud = context.cloud
    if not isinstance(cloud, ManagesNetwork):
        return []

    async def probe() -> Sequence[Change]:
        return await cloud.port_changes(component, desired())

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await cloud.open_ports(component, desired(), report)

    title = f"open the published ports of {component}"
    return [component_step(component, Phase.OPEN_PORTS, title, probe, apply)]


def published_ports(
    context: EnvironmentContext, pods: Iterable[str], extra_ports: Iterable[tuple[int, str]] = ()
) -> list[OpenPort]:
    """The published ports of these pods, each once with its widest scope, and the public `extra_ports`."""
    is_public = dict.fromkeys(extra_ports, True)
    names = set(pods)
    for record in context.store.endpoints.list(context.name):
        if record.component in names and record.scope == str(Scope.CLOUD):
            key = record.port, record.protocol
            is_public[key] = is_public.get(key, False) or record.port_scope == str(Scope.PUBLIC)
    return [OpenPort(port, protocol, public) for (port, protocol), public in sorted(is_public.items())]


def cleanup_steps(context: EnvironmentContext, component: str) -> list[Step]:
    """Remove what the provider still has of a component after its machines."""
    cloud = context.cloud
    if not isinstance(cloud, ManagesNetwork):
        return []

    async def probe() -> Sequence[Change]:
        return await cloud.leftover_changes(component)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await cloud.remove_leftovers(component, report)

    title = f"remove the security groups of {component}"
    return [component_step(component, Phase.REMOVE_CLOUD_OBJECTS, title, probe, apply)]
