"""Finds where the data of a pod's writable claims is."""

from __future__ import annotations

from core.cluster.volumes.local import LocalVolume, local_volumes
from core.kube.client.api import Object
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.claim_writers import other_writers
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.renames import renamed_pods
from core.workloads.versions.copies import Volume


async def pod_volumes(context: WorkloadContext, pod: KubernetesPod) -> list[Volume]:
    """The pod's claims that have a volume, and are neither read-only nor shared."""
    names = {claim for application in pod.applications for claim in application.exclusive_claims}
    if not names:
        return []
    cluster, tenant = await context.cluster(), context.tenant
    claims: list[Object] = [*await cluster.list(context.path("v1", "persistentvolumeclaims"), dict)]
    bound = {claim["metadata"]["name"]: claim["spec"].get("volumeName") for claim in claims}
    local = {} if tenant.is_shared else {volume.name: volume for volume in await local_volumes(cluster)}
    former = (await renamed_pods(context)).get(pod.name)
    writers = await other_writers(cluster, tenant, pod.name, *([former["metadata"]["name"]] if former else ()))
    return [
        _volume(context, name, local.get(bound[name]), writers.get(name, ""))
        for name in sorted(names)
        if bound.get(name)
    ]


def _volume(context: WorkloadContext, claim: str, local: LocalVolume | None, other_writer: str) -> Volume:
    loss = f"{context.name}/{context.tenant.namespace}/{claim}"
    if local is None or not local.movable:
        return Volume("claim", claim, loss, obstacle="is not in a directory that Gondolier manages")
    obstacle = "is being moved" if local.withdrawn else other_writer and f"is also written by pod {other_writer}"
    if context.rollouts and not context.rollouts.answers(local.node):
        return Volume("claim", claim, loss, obstacle=f"is on {local.node}, which does not answer")
    return Volume("claim", claim, loss, local.node, local.directory, obstacle)
