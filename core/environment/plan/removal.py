"""Steps that remove machines: of components that left the document, or of a whole environment."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.api.home.ownership import AlreadyOwned
from core.engine.step import Change, Graph, Report, Step, component_step
from core.environment.cloud_network import cleanup_steps
from core.environment.context import EnvironmentContext
from core.environment.machine_ownership import current_owner
from core.environment.order.other_runs import DESTRUCTION_RULES
from core.environment.order.rule import ordered
from core.environment.plan.existing_cluster import removal_steps
from core.environment.plan.last_snapshot import last_snapshot_steps
from core.environment.plan.leftovers import endpoints_step, forget_step, removed_components
from core.environment.plan.removal_losses import removal_gate
from core.environment.trash.discarding import forget_values, trash_environment
from core.model.phases import Phase
from core.store.keys import delete_host_key


def removed_component_steps(context: EnvironmentContext) -> Iterator[Step]:
    """The steps that release the machines of components that left the document, and move their keys to the trash."""
    yield endpoints_step(context)
    yield from _renamed_host_steps(context)
    for name in removed_components(context):
        yield removal_gate(context, name)
        yield from last_snapshot_steps(context, name)
        for record in context.store.machines.list(context.name, name):
            yield _release_step(context, name, record.name)
        yield from cleanup_steps(context, name)
        yield forget_step(context, name)


def _renamed_host_steps(context: EnvironmentContext) -> list[Step]:
    """Steps that release the machines which Docker hosts had under another name."""
    return [
        _release_step(context, host.name, record.name)
        for host in context.environment.hosts()
        for record in context.store.machines.list(context.name, host.name)
        if record.name != host.machine
    ]


async def destroy_graph(context: EnvironmentContext) -> Graph:
    """Steps that release every machine or remove all objects in an existing cluster, then the provider's leftovers."""
    await context.find_machines()
    owners = {record.name: record.component for record in context.store.machines.list(context.name)}
    names = sorted(owners.keys() | context.machines.keys())
    steps = [step for component in sorted({*owners.values()}) for step in last_snapshot_steps(context, component)]
    steps += (_release_step(context, owners.get(name, context.name), name) for name in names)
    if context.existing is not None:
        await context.existing.opened()
        steps += removal_steps(context, context.existing)
    return ordered(context, [*steps, _clear_step(context)], DESTRUCTION_RULES)


def _release_step(context: EnvironmentContext, component: str, name: str) -> Step:
    async def probe() -> Sequence[Change]:
        record = context.store.machines.get(context.name, name)
        if record is None and name not in await context.cloud.machines():
            return []
        return [Change("delete", f"machine {name}")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if owner := await current_owner(context, component, name):
            if not context.cloud.keeps_machines:
                raise AlreadyOwned({name: owner}, fix="only its owner can remove it")
            report(f"{name} is not touched: it belongs to {owner}", "warning")
        elif context.cloud.keeps_machines and name in context.machines:
            await context.ownership.remove_workloads(context.name, name, report)
        await context.connections.drop(name)
        await context.cloud.delete(name, report)
        delete_host_key(context.store.home, context.name, name)
        context.store.machines.delete(context.name, name)
        report(f"machine {name} released")

    return Step(f"{component}/{name}/delete", component, name, Phase.DELETE_MACHINE, f"delete {name}", probe, apply)


def _clear_step(context: EnvironmentContext) -> Step:
    cleared = False

    async def probe() -> Sequence[Change]:
        # Only the provider knows what it has besides machines; its removal verifies that nothing is left.
        return [] if cleared else [Change("delete", f"remaining resources of {context.name}")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal cleared
        await context.cloud.remove_all(report)
        clusters = [*removed_components(context), *(declared.name for declared in context.environment.clusters())]
        if context.keys.exists():
            trash_environment(context.store, context.name, "destroyed")
        for cluster in clusters:
            forget_values(context.store, context.name, cluster)
        cleared = True

    return component_step(context.name, Phase.REMOVE_THE_REST, "remove the rest", probe, apply)
