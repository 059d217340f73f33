"""Moves the data of local volumes between the machines of a cluster.

The order keeps the data through a kill at any moment: the volume is withdrawn, so that nothing writes to it; the copy
is verified and stamped; only then the original is deleted, and the volume is bound to the copy. Pods that still
run go on until an early copy is there, so that they stop only for what has changed since.
"""

from __future__ import annotations

import json
import time
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass

from core.agent.common.quantities import size_text
from core.cluster.context import ClusterContext
from core.cluster.volumes import binding
from core.cluster.volumes.copies import Survey, empty_stamp, survey_volumes
from core.cluster.volumes.local import LOST, PARKED, VOLUMES, LocalVolume, local_volumes
from core.cluster.volumes.placement import Placement
from core.cluster.volumes.pools import declared_placement
from core.cluster.volumes.probing import has_probed_pod, hasten_probes
from core.engine.step import Report
from core.kube.client.api import Cluster
from core.kube.operations.image_pulls import pull_images
from core.machines import directory_trees
from core.machines.copying import Transfer, abandon_early_copy
from core.machines.ssh.connection import Connection
from core.support.errors import Refusal, Transient, Trouble

RESERVE = 1024**3
"""Bytes that must stay free on a machine after a copy."""

Evict = Callable[[Collection[str], Report], Awaitable[None]]
"""Stops the pods with these uids, as far as their budgets allow."""


@dataclass(frozen=True, slots=True)
class VolumeMove:
    """Volumes that go from one machine to another together; they are `parked` if their pods cannot run there."""

    volumes: Sequence[LocalVolume]
    source: str
    target: str
    parked: bool


async def plan_volume_moves(
    context: ClusterContext, survey: Survey, volumes: Sequence[LocalVolume], *, avoid: Collection[str], park: bool
) -> list[VolumeMove]:
    """A machine with enough space for each group of volumes, none of those to `avoid`.

    Any machine is used if the pods can run on none or, with `park`, if all suitable ones are full.

    Raises:
        Refusal: no machine has enough space.
    """
    placement, moves = await declared_placement(context, survey.volumes), list[VolumeMove]()
    waiting, reserved = {volume.name: volume for volume in volumes}, dict[str, int]()
    while waiting:
        first = next(iter(waiting.values()))
        source = survey.holder(first)
        colocated = (member for member in placement.colocated(first) if survey.holder(member) == source)
        group = [waiting.pop(member.name) for member in colocated if member.name in waiting]
        ranked = _ranked(context, survey, placement, first, {*avoid, source})
        suitable = [node for node in ranked if placement.suits(first, node)]
        target = await _first_with_space(context, survey, group, ranked if park or not suitable else suitable, reserved)
        moves.append(VolumeMove(group, source, target, target not in suitable))
        placement = placement.moved({volume.name for volume in group}, target)
    return moves


def _ranked(
    context: ClusterContext, survey: Survey, placement: Placement, volume: LocalVolume, avoid: Collection[str]
) -> list[str]:
    layout = context.blueprint.layout
    candidates = [node.name for node in layout.nodes if node.name in survey.trees and node.name not in avoid]
    workers = [node.name for node in layout.of("worker") if node.name != layout.stand_in]
    return placement.ranked(volume, candidates, workers, context.arriving)


async def _first_with_space(
    context: ClusterContext,
    survey: Survey,
    group: Sequence[LocalVolume],
    nodes: Sequence[str],
    reserved: dict[str, int],
) -> str:
    """The first of the nodes that can take the group, whose size is added to what is `reserved` to it."""
    sizes = [
        await directory_trees.used_bytes(await _connect(context, survey.holder(volume)), volume.directory)
        for volume in group
    ]
    free: dict[str, int] = {}
    for node in nodes:
        free[node] = await directory_trees.free_bytes(await _connect(context, node), group[0].directory) - reserved.get(
            node, 0
        )
        if free[node] >= sum(sizes) + RESERVE:
            reserved[node] = reserved.get(node, 0) + sum(sizes)
            return node
    offered = ", ".join(f"{node} has {size_text(size)}" for node, size in free.items()) or "no other machine answers"
    message = (
        f"{', '.join(volume.title for volume in group)} cannot move: {size_text(sum(sizes) + RESERVE)} must be free"
    )
    raise Refusal(f"{message}, but {offered}", where=survey.holder(group[0]), fix="free up disk space, or add a worker")


async def pods_with_data(context: ClusterContext, node: str) -> set[str]:
    """The uids of the pods whose volumes would move off a node."""
    api = await context.api()
    volumes = (volume for volume in await local_volumes(api) if volume.node == node and volume.movable)
    return {pod["metadata"]["uid"] for volume in volumes for pod in await binding.consumers_of(api, volume)}


async def move_volumes(
    context: ClusterContext, survey: Survey, move: VolumeMove, report: Report, evict: Evict | None = None
) -> None:
    """Move the volumes.

    Raises `Transient` if a claim was deleted during the move, as the other volumes can still move.
    """
    try:
        await _move_all(context, survey, move, report, evict)
    except Transient:
        raise
    except Trouble as trouble:
        api = await context.api()
        deleted = [volume for volume in move.volumes if await binding.is_unwanted(api, volume)]
        for volume in deleted:
            await _forget(context, volume, move)
        if deleted:
            raise Transient(f"{deleted[0].title} was deleted during its move") from trouble
        raise


async def _forget(context: ClusterContext, volume: LocalVolume, move: VolumeMove) -> None:
    """Delete a move's partial copies and note for a volume whose data its provisioner is deleting."""
    target = await _connect(context, move.target)
    await abandon_early_copy(target, volume.directory)
    await directory_trees.discard_incoming(target, volume.directory)
    await binding.delete_note(await context.api(), volume)


async def _move_all(
    context: ClusterContext, survey: Survey, move: VolumeMove, report: Report, evict: Evict | None
) -> None:
    """Move each volume in turn. After an error, the volume that has not arrived is bound to its old machine again."""
    for volume in move.volumes:
        await abandon_early_copies(context, survey, volume)
    is_probed = not move.parked and await has_probed_pod(await context.api(), move.volumes[-1])
    early = await _prepare(context, move, report, evict)
    for volume in move.volumes:
        try:
            await _move(context, survey, volume, move, early.get(volume.name), report=report)
        except Trouble:
            # Where this fails too, the next run does it.
            with suppress(Trouble):
                await _bind_again(context, volume.name, report)
            raise
    for volume in () if move.parked else move.volumes[:-1]:
        await unpark(context, volume)
    if is_probed:
        await hasten_probes(await context.api(), move.volumes[-1])
    if move.parked:
        names = ", ".join(volume.title for volume in move.volumes)
        report(f"{move.target} keeps the data of {names} until there is a node on which its pod can run", "warning")


async def abandon_early_copies(context: ClusterContext, survey: Survey, volume: LocalVolume) -> None:
    """Delete the early copies that an interrupted move has left of a volume."""
    for machine in survey.early_copies(volume):
        await abandon_early_copy(await _connect(context, machine), volume.directory)


async def _prepare(
    context: ClusterContext, move: VolumeMove, report: Report, evict: Evict | None
) -> dict[str, Transfer]:
    """Pull images and copy data while the pods still run, then evict them; returns the early copies by volume."""
    api, early = await context.api(), dict[str, Transfer]()
    consumers = [pod for volume in move.volumes for pod in await binding.consumers_of(api, volume)]
    if running := [pod for pod in consumers if pod["spec"]["nodeName"] == move.source]:
        if not move.parked:
            await pull_images(api, move.target, running, report)
        source, target = await _connect(context, move.source), await _connect(context, move.target)
        for volume in move.volumes:
            report(f"{volume.title}: copying its data from {move.source} to {move.target} while it is in use")
            early[volume.name] = Transfer(source, volume.directory, target, volume.directory)
            await early[volume.name].begin()
    if evict is not None and running:
        await evict(
            [pod["metadata"]["uid"] for volume in move.volumes for pod in await binding.consumers_of(api, volume)],
            report,
        )
    return early


async def _copy(
    source: Connection, target: Connection, directory: str, stamp: str, early: Transfer | None, *, report: Report
) -> str:
    """Copy a directory by finishing its early copy, or from scratch if there is none or it cannot be finished."""
    if early is not None:
        try:
            return await early.finish(stamp)
        except Transient:
            raise
        except Trouble as trouble:
            report(f"copying all of {directory} again: {trouble.what}", "warning")
    return await Transfer(source, directory, target, directory).finish(stamp)


async def _move(
    context: ClusterContext,
    survey: Survey,
    volume: LocalVolume,
    move: VolumeMove,
    early: Transfer | None,
    *,
    report: Report,
) -> None:
    api, directory = await context.api(), volume.directory
    source, target = await _connect(context, move.source), await _connect(context, move.target)
    await binding.withdraw(api, volume)
    for pod in await binding.stop_consumers(api, volume, report):
        if pod["spec"]["nodeName"] == source.name:
            await binding.wait_for_termination(api, pod, volume)
    report(f"{volume.title}: copying {'what has changed' if early else 'its data'} from {source.name} to {move.target}")
    aside = await _copy(source, target, directory, survey.next_stamp(volume), early, report=report)
    _report_aside(volume, move.target, aside, report)
    await directory_trees.remove_tree(source, directory)
    # Until the last of a pod's volumes has arrived, the pod cannot run with the others.
    is_parked = move.parked or volume != move.volumes[-1]
    await _bind(api, volume.annotated({PARKED: "true" if is_parked else None}), move.target, report)
    report(f"{volume.title}: its data is on {move.target} now, and was verified")


async def unpark(context: ClusterContext, volume: LocalVolume) -> None:
    """Remove a volume's parked annotation."""
    await (await context.api()).patch(f"{VOLUMES}/{volume.name}", {"metadata": {"annotations": {PARKED: None}}})


async def _bind_again(context: ClusterContext, name: str, report: Report) -> None:
    survey = await survey_volumes(context)
    for volume in survey.volumes:
        if volume.name == name and volume.withdrawn and survey.holder(volume):
            await bind_to_data(context, survey, volume, report)


async def bind_to_data(context: ClusterContext, survey: Survey, volume: LocalVolume, report: Report) -> None:
    """Bind a volume to the machine that has its data; other directories of it are set aside."""
    api, holder = await context.api(), survey.holder(volume)
    await binding.withdraw(api, volume)
    await binding.stop_consumers(api, volume, report, exclude=holder)
    # Pods will write here, so a copy on a machine that does not answer now must never count as the later one.
    await directory_trees.stamp_tree(await _connect(context, holder), volume.directory, survey.next_stamp(volume))
    for machine in survey.trees:
        connection = await _connect(context, machine)
        await directory_trees.discard_incoming(connection, volume.directory)
        if machine != holder and machine in survey.copies(volume):
            _report_aside(volume, machine, await directory_trees.set_aside(connection, volume.directory), report)
    await _bind(api, volume.annotated({PARKED: "true"} if holder != volume.node else {}), holder, report)
    report(f"{volume.title} is bound to {holder}, where its data is")


async def start_empty(
    context: ClusterContext, survey: Survey, volumes: Sequence[LocalVolume], avoid: Collection[str], report: Report
) -> None:
    """Give each volume an empty directory: on its node if that stays, else on another one.

    Its data is lost, unless it never had any.
    """
    placement = await declared_placement(context, survey.volumes)
    for volume in volumes:
        ranked = _ranked(context, survey, placement, volume, avoid)
        if not ranked:
            raise Trouble(f"no machine answers on which {volume.title} could start empty", where=context.name)
        node = volume.node if volume.node in ranked else ranked[0]
        marks = {PARKED: "true"} if node != volume.node and not placement.suits(volume, node) else {}
        if volume.node not in avoid or not survey.is_unused(volume):
            marks[LOST] = _loss_mark(volume)
            report(f"claim {volume.loss_name(context.name)} starts empty on {node}", "warning")
        # Data that is given up with its machine stays so, even if an inventory gets that machine back.
        given_up = volume.node in avoid and all(machine in avoid for machine in survey.unreachable)
        stamp = survey.next_stamp(volume) if given_up else empty_stamp(volume)
        await _start_empty(context, volume.annotated(marks), node, stamp, report)
        placement = placement.moved({volume.name}, node)


async def _start_empty(context: ClusterContext, volume: LocalVolume, node: str, stamp: str, report: Report) -> None:
    api = await context.api()
    # Record the loss in the ConfigMap before the directory exists; afterwards nothing else would show it.
    await binding.withdraw(api, volume)
    await binding.stop_consumers(api, volume, report)
    await directory_trees.create_tree(await _connect(context, node), volume.directory, stamp)
    await _bind(api, volume, node, report)


async def mark_lost(context: ClusterContext, volume: LocalVolume, report: Report) -> None:
    """Record the loss of a volume that Gondolier cannot recreate."""
    mark = {"metadata": {"annotations": {LOST: _loss_mark(volume)}}}
    await (await context.api()).patch(f"{VOLUMES}/{volume.name}", mark)
    report(f"claim {volume.loss_name(context.name)} has lost its data with {volume.node}", "warning")


def _loss_mark(volume: LocalVolume) -> str:
    return json.dumps({"node": volume.node, "time": int(time.time())})


async def _bind(api: Cluster, volume: LocalVolume, node: str, report: Report) -> None:
    await binding.bind(api, volume, node)
    # The scheduler may have placed a pod for the old volume's node, where it could never mount this one.
    await binding.stop_consumers(api, volume, report, exclude=node)


def _report_aside(volume: LocalVolume, machine: str, aside: str, report: Report) -> None:
    if aside:
        report(f"{machine} had other files for {volume.title}: they are kept in {aside}", "warning")


async def _connect(context: ClusterContext, name: str) -> Connection:
    return await context.connect(context.blueprint.layout.node(name))
