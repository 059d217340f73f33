"""Makes a run move anonymous volumes before it could discard them, and name as losses those that cannot move."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import groupby

from core.engine.step import Change, Graph, Loss, Report, Step, component_step
from core.environment.anonymous_volumes.finding import anonymous_volumes, visible_volumes
from core.environment.anonymous_volumes.on_hosts import find_on_host
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.environment.context import EnvironmentContext
from core.environment.data_migration.copying import Move
from core.environment.data_migration.in_clusters import move_in_cluster
from core.environment.data_migration.on_hosts import move_on_host
from core.environment.data_migration.threats import threat
from core.environment.docker_hosts.former_machines import connect_former, former_machines
from core.environment.docker_hosts.steps import docker_context
from core.environment.order.rule import preceded
from core.environment.restricted_deployment import is_warning
from core.machines.directory_trees import TREE_TIMEOUT
from core.model.phases import Phase
from core.support.errors import Trouble

_FORMER_TIMEOUT = 20.0


async def guarded(
    context: EnvironmentContext, graph: Graph, *, moves_all: bool = False, loses_none: bool = False
) -> Graph:
    """The graph of an observed environment, after a first step that moves data; unchanged if there is none at risk.

    Without `moves_all`, only the applications are moved that the graph would restart anyway. With `loses_none`,
    an application stays as it is if its restart would discard another anonymous volume.
    """
    if not (volumes := [*await visible_volumes(context), *await _on_former_machines(context)]):
        return graph
    context.has_anonymous_volumes = True
    spared = {_owner(volume) for volume in volumes if loses_none and not volume.destination}
    movable = [volume for volume in volumes if volume.destination and _owner(volume) not in spared]
    owners = {_owner(each) for each in movable if moves_all or await _is_threatened(context, graph.steps, each)}
    moves = [_move_step(context, name, owners) for name in sorted({component for component, _ in owners})]
    staying = [volume for volume in volumes if volume.has_data and _owner(volume) not in owners]
    for cluster in context.clusters.values():
        cluster.irreplaceable = frozenset(volume.container for volume in staying)
    return preceded(moves, (_with_losses(context, step, staying) for step in graph.steps))


async def _on_former_machines(context: EnvironmentContext) -> list[AnonymousVolume]:
    """Those of Docker hosts that get another machine; if the former one does not answer, its own step says so."""
    volumes = []
    for host in context.hosts.values():
        for record in (record for record in former_machines(context, host) if record.cloud_id):
            with suppress(Trouble, OSError):
                async with asyncio.timeout(_FORMER_TIMEOUT):
                    volumes += await find_on_host(host, await connect_former(context, record))
    return [volume.unmovable("to keep it, deploy with the former machine first") for volume in volumes]


def _owner(volume: AnonymousVolume) -> tuple[str, str]:
    return volume.component, volume.owner


def _threat(
    context: EnvironmentContext, step: Step, volume: AnonymousVolume
) -> Callable[[Sequence[Change]], bool] | None:
    return threat(step, volume, on_host=volume.component in context.hosts)


async def _changes(step: Step) -> Sequence[Change]:
    changes = await step.probe()
    return () if changes and is_warning(changes) else changes


async def _is_threatened(context: EnvironmentContext, steps: Iterable[Step], volume: AnonymousVolume) -> bool:
    for step in steps:
        if (discards := _threat(context, step, volume)) and discards(await _changes(step)):
            return True
    return False


def _with_losses(context: EnvironmentContext, step: Step, volumes: Sequence[AnonymousVolume]) -> Step:
    if not (threats := [(volume, test) for volume in volumes if (test := _threat(context, step, volume))]):
        return step

    async def losses() -> Sequence[Loss]:
        changes = await _changes(step)
        discarded = [volume.loss for volume, discards in threats if discards(changes)]
        return [*(await step.losses() if step.losses else ()), *discarded]

    return replace(step, losses=losses)


def _move_step(context: EnvironmentContext, component: str, owners: Collection[tuple[str, str]]) -> Step:
    """The step that restarts these applications on their claims; their other anonymous volumes do not survive that."""

    async def find() -> list[AnonymousVolume]:
        volumes = [volume for volume in await anonymous_volumes(context, component) if _owner(volume) in owners]
        moving = {volume.owner for volume in volumes if volume.destination}
        return sorted((volume for volume in volumes if volume.owner in moving), key=_owner)

    async def probe() -> Sequence[Change]:
        return [
            Change(
                "restart", f"{volume.owner}, to move the data of {volume.name}", "an anonymous volume", str(to.place)
            )
            for volume, to in _moves(await find())
        ]

    async def losses() -> Sequence[Loss]:
        return [volume.loss for volume in await find() if not volume.destination]

    async def apply(_: Sequence[Change], report: Report) -> None:
        for _owned, own in groupby(await find(), _owner):
            if host := context.hosts.get(component):
                await move_on_host(docker_context(context, host), _moves(own), report)
            else:
                await move_in_cluster(context, _moves(own), report)

    title = "move data out of anonymous volumes"
    step = component_step(component, Phase.ANONYMOUS_VOLUMES, title, probe, apply, deadline=TREE_TIMEOUT)
    return replace(step, losses=losses)


def _moves(volumes: Iterable[AnonymousVolume]) -> list[Move]:
    return [(volume, volume.destination) for volume in volumes if volume.destination]
