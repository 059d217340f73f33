"""The step that takes the local volumes off a machine before it leaves."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.volumes import moving
from core.cluster.volumes.copies import Survey, survey_volumes
from core.cluster.volumes.local import ROOTS, LocalVolume
from core.cluster.waiting import api_problem
from core.engine.step import Change, Loss, Report, Step
from core.machines.directory_trees import TREE_TIMEOUT, find_trees
from core.support.errors import Refusal, Transient, Unreachable

PHASE = "move-data"


def evacuation_step(context: ClusterContext, node: Node, requires: Sequence[str], gone: Collection[str] = ()) -> Step:
    """Move a machine's volumes; those of a dead one are its losses. `gone` are machines that are replaced with it."""
    leaving, title = Evacuation(context, node, gone), f"move the volumes of {node.name}"
    step = context.step(PHASE, title, leaving.probe, leaving.apply, node=node, requires=frozenset(requires))
    return replace(step, deadline=TREE_TIMEOUT, losses=leaving.losses, removes=True)


@dataclass(slots=True)
class Evacuation:
    """Probe, losses and apply. `told` are the volumes that are not ours to move, once their loss was reported."""

    context: ClusterContext
    node: Node
    gone: Collection[str] = ()
    told: set[str] = field(default_factory=set)

    async def probe(self) -> Sequence[Change]:
        if not self.context.api_exists:
            return []
        if await self._is_dead_api_server():
            await self._refuse_volumes()
            return []
        survey = await self._survey()
        going = [*self._held(survey), *filter(survey.is_unused, self._without_data(survey))]
        moved = [Change("update", volume.title, f"on {self.node.name}", "on another machine") for volume in going]
        return [*moved, *(Change("delete", f"data of {volume.title}") for volume in self._lost(survey))]

    async def losses(self) -> Sequence[Loss]:
        survey = await self._survey()
        why = survey.silent.get(self.node.name, "it does not exist any more")
        return [volume.loss(self.context.name, f"cannot be copied: {why}") for volume in self._lost(survey)]

    async def apply(self, changes: Sequence[Change], report: Report) -> None:
        survey = await self._survey()
        if {f"data of {volume.title}" for volume in self._lost(survey)} - {change.subject for change in changes}:
            raise Transient("more data is missing than a moment ago", where=self.node.name)
        for move in await self._moves(survey):
            await moving.move_volumes(self.context, survey, move, report)
        missing = self._without_data(survey)
        for volume in (volume for volume in missing if not volume.movable):
            await moving.mark_lost(self.context, volume, report)
            self.told.add(volume.name)
        if ours := [volume for volume in missing if volume.movable]:
            await moving.start_empty(self.context, survey, ours, self._avoided, report)

    async def check_space(self) -> None:
        """Raise `Refusal` if no machine has room for the volumes, or no API is there to move them."""
        if await self._is_dead_api_server():
            await self._refuse_volumes()
        await self._moves(await self._survey())

    async def _is_dead_api_server(self) -> bool:
        """Without the only API server nobody can be asked; the deployment that follows announces what was lost."""
        return self.context.blueprint.layout.api_servers == (self.node,) and bool(await api_problem(self.context))

    async def _refuse_volumes(self) -> None:
        """Raise `Refusal` if the machine answers and has volumes, of which only its disk can tell without an API."""
        if not (self.context.exists(self.node) and self.context.is_reachable(self.node)):
            return
        roots = await find_trees(await self.context.connect(self.node), ROOTS)
        if filled := " and ".join(root for root, tree in roots.items() if not tree.empty):
            what = f"its volumes in {filled} cannot be moved while the API does not answer"
            fix = "first deploy with this machine, which starts the API again; or switch it off to give the data up"
            raise Refusal(what, where=self.node.name, fix=fix)

    @property
    def _avoided(self) -> set[str]:
        return {self.node.name, *self.gone}

    async def _moves(self, survey: Survey) -> list[moving.VolumeMove]:
        held, replaced = self._held(survey), self.node in self.context.blueprint.layout.nodes
        return (
            await moving.plan_volume_moves(self.context, survey, held, avoid=self._avoided, park=replaced)
            if held
            else []
        )

    async def _survey(self) -> Survey:
        """Raises `Unreachable` if a running machine with volumes does not answer: that is no reason to give them up."""
        survey, name = await survey_volumes(self.context), self.node.name
        named = [volume.title for volume in survey.volumes if volume.node == name]
        if named and name in survey.silent and self.context.exists(self.node):
            what = f"the data of {', '.join(named)} cannot be moved: {survey.silent[name]}"
            how = "by taking it out of the inventory" if self.context.cloud.keeps_machines else "with `replace-node`"
            raise Unreachable(what, where=name, fix=f"try again when it answers, or give the data up {how}")
        others = sorted(survey.silent.keys() - self._avoided)
        if others and (begun := [volume.title for volume in self._without_data(survey) if volume.withdrawn]):
            what = f"the data of {', '.join(begun)} may have been moved to {' or '.join(others)}, which does not answer"
            raise Unreachable(what, where=name, fix="try again when it answers")
        return survey

    def _held(self, survey: Survey) -> list[LocalVolume]:
        return [volume for volume in survey.volumes if survey.holder(volume) == self.node.name]

    def _lost(self, survey: Survey) -> list[LocalVolume]:
        return [volume for volume in self._without_data(survey) if not survey.is_unused(volume)]

    def _without_data(self, survey: Survey) -> list[LocalVolume]:
        """The volumes that name the node, and of which no machine that answers has a directory."""
        named = (volume for volume in survey.volumes if volume.node == self.node.name and volume.name not in self.told)
        return [volume for volume in named if not survey.holder(volume)]
