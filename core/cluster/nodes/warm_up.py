"""Gives new workers the images of the pods that a drain is about to send there."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import TRANSIENT_TAINTS
from core.cluster.updates.draining import pods_repelled
from core.cluster.updates.node_update import is_ready
from core.cluster.volumes.placement import is_active
from core.cluster.volumes.scheduling import Pod, fits
from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.operations.image_pulls import pull_images
from core.support.backoff import Backoff

_SETTLING_SECONDS = 15.0


async def warm_up(context: ClusterContext, drained: Node, report: Report) -> None:
    """Each new worker gets the images of those pods of the node that could run on it."""
    if not (new := {*context.arriving, context.blueprint.layout.stand_in} - {""}):
        return
    api = await context.api()
    nodes, moving = (
        await open_nodes(api),
        {pod.metadata.uid for pod in (await pods_repelled(context, drained, None)).moved},
    )
    listed: Sequence[Object] = await api.list(paths.pods(), dict, fields=f"spec.nodeName={drained.name}")
    pods = [pod for pod in listed if pod["metadata"]["uid"] in moving and is_active(pod)]
    coming = {name: [pod for pod in pods if fits(as_pod(pod), name, nodes, ())] for name in sorted(new)}
    await asyncio.gather(*(pull_images(api, name, fitting, report) for name, fitting in coming.items()))


def as_pod(live: Object) -> Pod:
    """A live pod as the scheduler's rules take it."""
    metadata = live["metadata"]
    return Pod(metadata["namespace"], metadata.get("labels") or {}, live["spec"], live["spec"].get("nodeName", ""))


async def open_nodes(api: Cluster) -> dict[str, Object]:
    """The nodes that take pods, by name; a controller removes the taints of a new or uncordoned one a moment later."""
    pauses, end = Backoff(maximum=1), asyncio.get_running_loop().time() + _SETTLING_SECONDS
    while True:
        listed: Sequence[Object] = await api.list("/api/v1/nodes", dict)
        nodes = [live for live in listed if is_ready(live) and not live["spec"].get("unschedulable")]
        taints = (taint["key"] for live in nodes for taint in live["spec"].get("taints") or ())
        if not any(key in TRANSIENT_TAINTS for key in taints) or asyncio.get_running_loop().time() > end:
            return {live["metadata"]["name"]: live for live in nodes}
        await pauses.wait()
