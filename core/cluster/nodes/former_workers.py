"""The step in which control planes that have stood in for workers hand their pods and volumes over."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from core.cluster.context import ClusterContext
from core.cluster.nodes.warm_up import warm_up
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import CONTROL_PLANE_TAINT, ROLE_TAINTS, has_extra_role, label_changes
from core.cluster.updates import draining
from core.cluster.volumes import moving
from core.cluster.volumes.copies import Survey, survey_volumes
from core.cluster.volumes.local import LocalVolume, local_volumes
from core.cluster.volumes.placement import read_placement
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.kube.client.api import Object
from core.kube.client.errors import Conflict
from core.kube.operations.drain import NodePods
from core.machines.directory_trees import TREE_TIMEOUT
from core.model.phases import Phase
from core.support.errors import Transient

VACATING = "gondolier.io/vacating"
"""Annotation of a control plane that has its taint again, until its pods and volumes have left."""


def former_workers_step(context: ClusterContext) -> Step:
    """The step that taints the control planes, and moves the pods that do not tolerate that off one after another."""
    handover = _Handover(context)
    step = context.step(Phase.FORMER_WORKERS, "move pods off the control planes", handover.probe, handover.apply)
    losses = handover.losses if context.blueprint.cluster.updates.drain.force else None
    return replace(step, deadline=TREE_TIMEOUT + draining.drain_seconds(context), advice=handover.advice, losses=losses)


def former_workers(context: ClusterContext, nodes: Sequence[Object]) -> list[Node]:
    """The control planes whose Node objects show that they have not finished handing over their pods and volumes."""
    layout, names = context.blueprint.layout, {live["metadata"]["name"] for live in nodes if _is_former_worker(live)}
    return [node for node in layout.control_planes if node.name in names - layout.undeclared]


def _is_former_worker(live: Object) -> bool:
    return has_extra_role(live, "worker") or VACATING in live["metadata"].get("annotations", {})


@dataclass(frozen=True, slots=True)
class _Handover:
    context: ClusterContext

    async def probe(self) -> Sequence[Change]:
        nodes = await self._nodes() if self.context.api_exists else []
        changes = [Change("delete", f"role worker of {node.name}") for node in nodes]
        # A restore or a rotation only names what is left to do, and no blocked drain may stop it.
        for node in () if self.context.as_installed else self._tainted(nodes):
            changes += await draining.eviction_changes(self.context, node, await self._pods(node), "taint")
            volumes = await self._volumes([node])
            changes += (Change("update", volume.title, f"on {node.name}", "on a worker") for volume in volumes)
        return changes

    async def advice(self) -> Sequence[str]:
        volumes = await self._volumes(self._tainted(await self._nodes()))
        return [f"the pods of {volume.title} stop for the last part of its copy to a worker" for volume in volumes]

    async def losses(self) -> Sequence[Loss]:
        pods = {node: await self._pods(node) for node in self._tainted(await self._nodes())}
        return [loss for node in pods for loss in draining.eviction_losses(self.context, node, pods[node])]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        nodes, api = await self._nodes(), await self.context.api()
        # Without space on the workers, this refuses while all pods still run.
        await self._moves(await survey_volumes(self.context), await self._volumes(self._tainted(nodes)))
        for node in nodes:
            await self._relabel(node)
        for node in self._tainted(nodes):
            pods, spared = await self._pods(node), await moving.pods_with_data(self.context, node.name)
            await warm_up(self.context, node, report)
            await draining.evict(self.context, node, pods.without(spared), report)
            await self._move_volumes(node, report)
            await draining.evict_by_uid(self.context, node, [pod.metadata.uid for pod in pods.moved], report)
        for node in nodes:
            await api.patch(paths.node(node.name), {"metadata": {"annotations": {VACATING: None}}})
            report(f"{node.name} is no longer a worker")

    async def _nodes(self) -> list[Node]:
        return former_workers(self.context, await (await self.context.api()).list("/api/v1/nodes", dict))

    def _tainted(self, nodes: Sequence[Node]) -> Sequence[Node]:
        """The nodes that get the control planes' taint; none with `taints: []`, where pods may stay."""
        return () if self.context.blueprint.cluster.control_plane.taints == () else nodes

    async def _relabel(self, node: Node) -> None:
        context, api, path = self.context, await self.context.api(), paths.node(node.name)
        live = await api.patch(path, {"metadata": {"annotations": {VACATING: "true"}}})
        try:
            if patch := label_changes(context.blueprint.cluster, node, live, context.machines.get(node.name))[1]:
                await api.patch(path, patch)
        except Conflict as conflict:
            raise Transient("its Node object has just changed", where=node.name) from conflict

    async def _pods(self, node: Node) -> NodePods:
        return await draining.pods_repelled(self.context, node, CONTROL_PLANE_TAINT)

    async def _volumes(self, nodes: Sequence[Node]) -> list[LocalVolume]:
        """The volumes that follow their pods. Raises `BlockedDrain` if one cannot, as its pod would run nowhere."""
        api, names, [taint] = await self.context.api(), {node.name for node in nodes}, ROLE_TAINTS["control-plane"]
        placement = await read_placement(api, await local_volumes(api))
        on_nodes = (volume for volume in placement.volumes if volume.node in names)
        repelled = [volume for volume in on_nodes if placement.is_repelled(volume, dict(taint))]
        for volume in (volume for volume in repelled if not volume.movable and placement.consumers(volume)):
            message = f"{volume.title} cannot be moved, and its pods could no longer run on {volume.node}"
            fix = f"first let them tolerate {CONTROL_PLANE_TAINT}, or set `control_plane.taints: []`"
            raise draining.BlockedDrain(message, where=self.context.name, fix=fix)
        return [volume for volume in repelled if volume.movable]

    async def _move_volumes(self, node: Node, report: Report) -> None:
        survey, volumes = await survey_volumes(self.context), await self._volumes([node])
        for move in await self._moves(survey, volumes):
            await moving.move_volumes(
                self.context, survey, move, report, partial(draining.evict_by_uid, self.context, node)
            )
        await moving.start_empty(self.context, survey, [*filter(survey.is_unused, volumes)], self._avoided, report)

    async def _moves(self, survey: Survey, volumes: Sequence[LocalVolume]) -> list[moving.VolumeMove]:
        used = [volume for volume in volumes if not survey.is_unused(volume)]
        for volume in (volume for volume in used if survey.holder(volume) != volume.node):
            reason = survey.unreachable.get(volume.node, "its directory is not there")
            raise Transient(f"the data of {volume.title} cannot be moved: {reason}", where=volume.node)
        return await moving.plan_volume_moves(self.context, survey, used, avoid=self._avoided, park=False)

    @property
    def _avoided(self) -> set[str]:
        return {node.name for node in self.context.blueprint.layout.nodes if not node.runs_pods}
