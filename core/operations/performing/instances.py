"""Recreates pods and restarts containers, and waits until they are ready again."""

from __future__ import annotations

from collections.abc import Mapping

from core.api.objects import Target
from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.objects.pod_progress import watching_pods
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready, pod_summary
from core.operations.home import NodeAccess
from core.support.deadlines import Deadline
from core.support.errors import Refusal, Trouble
from core.support.spelling import counted
from core.workloads.pods.actions import container_ids
from core.workloads.pods.claim_writers import replace_replicas, sole_writer
from core.workloads.pods.missing_images import PodCondition, wait_for_pods

READY_SECONDS = 300.0
"""The time that pods have to become ready again."""


async def recreate(cluster: Cluster, target: Target, report: Report, timeout: float = READY_SECONDS) -> str:
    """Delete a pod and wait until its controller has as many ready pods as before.

    Raises:
        Refusal: the pod has no controller. Trouble: no new pod is ready in time, or its image cannot be pulled.
    """
    pod = await _pod(cluster, target)
    owner = next((reference for reference in pod.metadata.owner_references if reference.controller), None)
    if owner is None:
        raise Refusal(f"{target.name} has no controller that would recreate it", where=cluster.name)
    before = await _pods(cluster, target)
    former_uids = {row.metadata.uid for row in before}
    ready_before = sum(_is_owned_by(row, owner.uid) and pod_ready(row) for row in before)
    if writer := await sole_writer(cluster, target.namespace, target.name):
        await replace_replicas(cluster, *writer)
    else:
        await cluster.delete(paths.pod(target.namespace, target.name), uid=pod.metadata.uid)
    report(f"pod {target.name} deleted")

    def is_restored(rows: Mapping[str, PodRow]) -> bool:
        ready = [row for row in rows.values() if _is_owned_by(row, owner.uid) and pod_ready(row)]
        return pod.metadata.uid not in rows and len(ready) >= max(1, ready_before)

    def is_new(row: PodRow) -> bool:
        return _is_owned_by(row, owner.uid) and row.metadata.uid not in former_uids

    await _wait(
        cluster, target, PodCondition(is_restored, is_new), timeout, f"no new pod of {owner.kind} {owner.name} is ready"
    )
    return f"pod {target.name} replaced: {owner.kind} {owner.name} has {max(1, ready_before)} ready"


async def restart_containers(
    cluster: Cluster, target: Target, nodes: NodeAccess, report: Report, timeout: float = READY_SECONDS
) -> str:
    """Stop the containers of a pod in the container runtime and wait until the kubelet has restarted them.

    Raises:
        Refusal: the pod is not scheduled. Trouble: the runtime fails, the containers are not ready in time, or their
            image can no longer be pulled.
    """
    pod = await _pod(cluster, target)
    node = pod.spec.node_name
    if not node:
        raise Refusal(f"{target.name} is not scheduled to a node yet", where=cluster.name)
    before = container_ids(pod)
    stopped = await nodes.stop_containers(target.cluster, pod)
    if not stopped:
        raise Trouble(f"no container of {target.name} is running on {node}", where=cluster.name)
    report(f"{counted(stopped, 'container')} of {target.name} stopped on {node}")

    def is_restored(rows: Mapping[str, PodRow]) -> bool:
        row = rows.get(pod.metadata.uid)
        return row is None or (pod_ready(row) and not container_ids(row) & before)

    def is_same(row: PodRow) -> bool:
        return row.metadata.uid == pod.metadata.uid

    await _wait(
        cluster,
        target,
        PodCondition(is_restored, is_same),
        timeout,
        f"the containers of {target.name} are not ready again",
    )
    return f"{counted(stopped, 'container')} of {target.name} restarted"


async def _pod(cluster: Cluster, target: Target) -> PodRow:
    pod = await cluster.read(paths.pod(target.namespace, target.name), PodRow)
    if pod is None or target.uid not in ("", pod.metadata.uid):
        raise Trouble(f"pod {target.name} no longer exists", where=cluster.name)
    return pod


async def _pods(cluster: Cluster, target: Target) -> list[PodRow]:
    return list(await cluster.list(paths.pods(target.namespace), PodRow))


def _is_owned_by(row: PodRow, owner: str) -> bool:
    return any(reference.uid == owner for reference in row.metadata.owner_references)


async def _wait(cluster: Cluster, target: Target, awaited: PodCondition, timeout: float, failure: str) -> None:
    try:
        async with Deadline(timeout), watching_pods(cluster, target.namespace, is_relevant=awaited.is_relevant):
            missing = await wait_for_pods(cluster, paths.pods(target.namespace), awaited)
    except TimeoutError:
        states = "; ".join(
            f"{row.metadata.name}: {pod_summary(row).status}"
            for row in await _pods(cluster, target)
            if not pod_ready(row)
        )
        raise Trouble(f"{failure} after {timeout:.0f} s ({states or 'no pod'})", where=cluster.name) from None
    if missing:
        fix = "correct the name of the image, or push the image"
        raise Trouble(f"{failure}: an image cannot be pulled ({'; '.join(missing)})", where=cluster.name, fix=fix)
