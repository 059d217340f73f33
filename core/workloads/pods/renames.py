"""Finds the pods that have left the document, and the new ones that succeed them."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import msgspec

from core.engine.step import Report
from core.kube.client.api import Object
from core.kube.operations.image_pulls import pull_problem
from core.kube.rows import Metadata, PodRow
from core.kube.rows.status_text import pod_ready
from core.model.attachments.images import is_own
from core.model.schema.pod import KubernetesPod
from core.support.decodable import decodable
from core.workloads.gitops import marked_by
from core.workloads.images import IMAGE_FIX, ImageUnavailable
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claim_writers import written_by_spec
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.pinning import with_pins
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.rendering import API_VERSIONS, workload_manifest
from core.workloads.pods.rollout import active_pods
from core.workloads.pods.workload import own_workloads
from core.workloads.versions.renames import has_image_of, own_data, predecessors


async def renamed_pods(context: WorkloadContext) -> dict[str, Object]:
    """By the name of a pod that has no workload yet, the workload whose volume it takes over."""
    if context.rollouts is None or not any(own_data(pod.applications) for pod in context.pods):
        return {}
    arriving, leaving = await _arriving_and_leaving(context)
    written = {name: written_by_spec(pod_spec(workload)) for name, workload in leaving.items()}
    names = predecessors({pod.name: own_data(pod.applications) for pod in arriving}, written)
    return {new: leaving[old] for new, old in names.items()}


async def pull_for_successors(context: WorkloadContext, staying: Sequence[str], report: Report) -> None:
    """Pull the images of new pods that have those of a leaving one. Raises `ImageUnavailable`."""
    arriving, leaving = await _arriving_and_leaving(context)
    for name in leaving.keys() - set(staying):
        images = [container["image"] for container in pod_spec(leaving[name])["containers"]]
        for pod in (pod for pod in arriving if has_image_of(pod.applications, images)):
            await pull_beside(context, name, pod, report)


async def pull_beside(context: WorkloadContext, running: str, pod: KubernetesPod, report: Report) -> None:
    """Pull a pod's images on the nodes where the pod with the name `running` serves. Raises `ImageUnavailable`."""
    pulled = pod.model_copy(update={"applications": tuple(each for each in pod.applications if not is_own(each.image))})
    if (manifest := workload_manifest(pulled, {each.name: {} for each in pod.applications}, context.tenant)) is None:
        return
    cluster, spec = await context.cluster(), pod_spec(with_pins(manifest, context.pins((pod.name, "")).pinned))
    rows = await cluster.list(context.path("v1", "pods"), PodRow, labels=context.tenant.selector(running))
    owners = {row.spec.node_name: row.metadata for row in active_pods(rows) if pod_ready(row)}
    pods = {
        node: {"metadata": {"name": owner.name, "uid": owner.uid, "namespace": owner.namespace}, "spec": spec}
        for node, owner in owners.items()
    }
    problems = await asyncio.gather(*(pull_problem(cluster, node, each, report) for node, each in pods.items()))
    if any(problems):
        what = f"pod {pod.name}: image not available; pod {running} goes on serving"
        raise ImageUnavailable(
            "\n".join([what, *sorted(set(filter(None, problems)))]), where=context.name, fix=IMAGE_FIX
        )


async def _arriving_and_leaving(context: WorkloadContext) -> tuple[list[KubernetesPod], dict[str, Object]]:
    """The declared pods that have no workload, and by name the workloads that nothing declares."""
    workloads = await own_workloads(context) if context.exists() else ()
    live = {workload["metadata"]["name"]: workload for workload in workloads}
    declared = {pod.name for pod in context.pods}
    leaving = {name: each for name, each in live.items() if name not in declared and not _is_taken_over(context, each)}
    return [pod for pod in context.pods if pod.name not in live], leaving


def _is_taken_over(context: WorkloadContext, workload: Object) -> bool:
    """By a manifest, or by Flux or Argo CD."""
    kind, metadata = workload["kind"], msgspec.convert(workload["metadata"], decodable(Metadata))
    reference = ObjectRef(API_VERSIONS[kind], kind, metadata.namespace, metadata.name)
    return (kind, metadata.name) in context.raw_objects or bool(marked_by(reference, metadata))
