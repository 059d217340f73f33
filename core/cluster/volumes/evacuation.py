"""The step that moves local volumes off a machine before it is removed."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.volumes import moving
from core.cluster.volumes.copies import Survey, survey_volumes
from core.cluster.volumes.host_paths import announcing, losses_with
from core.cluster.volumes.local import ROOTS, LocalVolume
from core.cluster.waiting import api_problem
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.kube.operations.budgets import held_pods
from core.kube.operations.operated import Instance
from core.machines.directory_trees import TREE_TIMEOUT, find_trees
from core.model.phases import Phase
from core.support.errors import Refusal, Transient, Unreachable


def evacuation_step(
    context: ClusterContext, node: Node, evict: moving.Evict | None, also_replaced: Collection[str] = ()
) -> Step:
    """Move a machine's volumes; those of a dead one are lost. `also_replaced` machines receive none."""
    evacuation, title = Evacuation(context, node, also_replaced, evict), f"move the volumes of {node.name}"
    step = context.step(Phase.MOVE_VOLUMES, title, evacuation.probe, evacuation.apply, node=node)
    step = replace(step, deadline=TREE_TIMEOUT, losses=evacuation.losses, removes=True)
    return announcing(step, lambda: losses_with(context, [node]))


@dataclass(slots=True)
class Evacuation:
    """Probe, losses and apply; `reported` are unmovable volumes whose loss has been reported."""

    context: ClusterContext
    node: Node
    also_replaced: Collection[str] = ()
    evict: moving.Evict | None = None
    reported: set[str] = field(default_factory=set)

    async def probe(self) -> Sequence[Change]:
        if not self.context.api_exists:
            return []
        if await self._is_dead_api_server():
            await self._refuse_volumes()
            return []
        survey = await self._survey()
        to_move = [*self._on_this_node(survey), *filter(survey.is_unused, self._without_data(survey))]
        moved = [Change("update", volume.title, f"on {self.node.name}", "on another machine") for volume in to_move]
        return [*moved, *(Change("delete", f"data of {volume.title}") for volume in self._lost(survey))]

    async def losses(self) -> Sequence[Loss]:
        survey = await self._survey()
        reason = survey.unreachable.get(self.node.name, "it does not exist any more")
        return [volume.loss(self.context.name, f"cannot be copied: {reason}") for volume in self._lost(survey)]

    async def apply(self, changes: Sequence[Change], report: Report) -> None:
        survey = await self._survey()
        if {f"data of {volume.title}" for volume in self._lost(survey)} - {change.subject for change in changes}:
            raise Transient("more data is missing than a moment ago", where=self.node.name)
        for move in await self._held_last(await self._moves(survey)):
            await moving.move_volumes(self.context, survey, move, report, self.evict)
        missing = self._without_data(survey)
        for volume in (volume for volume in missing if not volume.movable):
            await moving.mark_lost(self.context, volume, report)
            self.reported.add(volume.name)
        if movable := [volume for volume in missing if volume.movable]:
            await moving.start_empty(self.context, survey, movable, self._avoided, report)

    async def check_space(self) -> None:
        """Raise `Refusal` if no machine has space for the volumes, or the API is down."""
        if await self._is_dead_api_server():
            await self._refuse_volumes()
        await self._moves(await self._survey())

    async def _is_dead_api_server(self) -> bool:
        """Whether this is the only API server and it is down; the next deployment then reports the losses."""
        return self.context.blueprint.layout.api_servers == (self.node,) and bool(await api_problem(self.context))

    async def _refuse_volumes(self) -> None:
        """Raise `Refusal` if the machine answers and its disk has volumes, which need the API to move."""
        if not (self.context.exists(self.node) and self.context.is_reachable(self.node)):
            return
        roots = await find_trees(await self.context.connect(self.node), ROOTS)
        if used_roots := " and ".join(root for root, tree in roots.items() if not tree.empty):
            message = f"its volumes in {used_roots} cannot be moved while the API does not answer"
            fix = "first deploy with this machine, which starts the API again; or switch it off to give the data up"
            raise Refusal(message, where=self.node.name, fix=fix)

    @property
    def _avoided(self) -> set[str]:
        return {self.node.name, *self.also_replaced}

    async def _moves(self, survey: Survey) -> list[moving.VolumeMove]:
        volumes, replaced = self._on_this_node(survey), self.node in self.context.blueprint.layout.nodes
        return (
            await moving.plan_volume_moves(self.context, survey, volumes, avoid=self._avoided, park=replaced)
            if volumes
            else []
        )

    async def _held_last(self, moves: Sequence[moving.VolumeMove]) -> Sequence[moving.VolumeMove]:
        """An operator lets a primary go only after the replicas have left its node."""
        if len(moves) < 2:
            return moves
        api = await self.context.api()
        pods = await api.list(paths.pods(), Instance, fields=f"spec.nodeName={self.node.name}")
        held = {each.pod.metadata.uid for each in await held_pods(api, pods)}
        claims = {claim for pod in pods if pod.metadata.uid in held for claim in pod.claims}
        return sorted(moves, key=lambda move: any(volume.claim in claims for volume in move.volumes))

    async def _survey(self) -> Survey:
        """Raises `Unreachable` if a running machine with volumes does not answer: that is no reason to give them up."""
        survey, name = await survey_volumes(self.context), self.node.name
        on_node = [volume.title for volume in survey.volumes if volume.node == name]
        if on_node and name in survey.unreachable and self.context.exists(self.node):
            message = f"the data of {', '.join(on_node)} cannot be moved: {survey.unreachable[name]}"
            remedy = "by taking it out of the inventory" if self.context.cloud.keeps_machines else "with `replace-node`"
            raise Unreachable(message, where=name, fix=f"try again when it answers, or give the data up {remedy}")
        others = sorted(survey.unreachable.keys() - self._avoided)
        if others and (titles := [volume.title for volume in self._without_data(survey) if volume.withdrawn]):
            message = (
                f"the data of {', '.join(titles)} may have been moved to {' or '.join(others)}, which does not answer"
            )
            raise Unreachable(message, where=name, fix="try again when it answers")
        return survey

    def _on_this_node(self, survey: Survey) -> list[LocalVolume]:
        return [volume for volume in survey.volumes if survey.holder(volume) == self.node.name]

    def _lost(self, survey: Survey) -> list[LocalVolume]:
        return [volume for volume in self._without_data(survey) if not survey.is_unused(volume)]

    def _without_data(self, survey: Survey) -> list[LocalVolume]:
        """The volumes that name the node, and of which no machine that answers has a directory."""
        on_node = (
            volume for volume in survey.volumes if volume.node == self.node.name and volume.name not in self.reported
        )
        return [volume for volume in on_node if not survey.holder(volume)]
