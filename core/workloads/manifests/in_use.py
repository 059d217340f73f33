"""Finds the pods that still need a ConfigMap or a Secret: without it, their containers could not start again."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Collection, Sequence

from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Forbidden
from core.kube.objects.pod_progress import watching_pods
from core.kube.objects.relations import references, selects_pod, uses
from core.support.deadlines import Deadline
from core.workloads.manifests.foreign_objects import is_deleted_with_owner
from core.workloads.manifests.live import RemovalCheck
from core.workloads.manifests.owner_references import OwnerResolver
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.ownership import labels_of

USED_KINDS = ("ConfigMap", "Secret")

_ROLLING_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_FAILING = ("ImagePullBackOff", "ErrImagePull", "InvalidImageName", "CreateContainerConfigError", "CrashLoopBackOff")
_PATIENCE = 60.0
"""Seconds without progress after which a deployment leaves the deletion to a later one."""

_INTERVAL = 1.0


async def find_users(
    cluster: Cluster, names: Collection[ObjectRef], is_being_removed: RemovalCheck
) -> dict[ObjectRef, list[Object]]:
    """The named objects that are in use, each with its pods. Pods that end or are being removed do not count."""
    users: defaultdict[ObjectRef, list[Object]] = defaultdict(list)
    owners = OwnerResolver(cluster)
    for namespace in sorted({name.namespace for name in names}):
        for pod in await _active_pods(cluster, namespace):
            used = [name for name in names if name.namespace == namespace and uses(pod, name.kind, name.name)]
            for name in used if used and not await _is_leaving(pod, owners, is_being_removed) else ():
                users[name].append(pod)
    return dict(users)


async def wait_for_rollouts(
    cluster: Cluster, names: Collection[ObjectRef], is_being_removed: RemovalCheck, report: Report
) -> None:
    """Wait while rollouts replace all pods that use one of these objects, unless they fail or stand still."""
    for name in names:
        if await _is_being_freed(cluster, name, is_being_removed):
            report(f"waiting for new pods that do without {name}")
            try:
                async with Deadline(_PATIENCE), watching_pods(cluster, name.namespace):
                    while await _is_being_freed(cluster, name, is_being_removed):
                        await asyncio.sleep(_INTERVAL)
            except TimeoutError:
                return


async def _active_pods(cluster: Cluster, namespace: str) -> Sequence[Object]:
    try:
        pods = await cluster.list(paths.pods(namespace), dict)
    except Forbidden:
        # Assume no pods; otherwise a user who may not see pods could never remove a ConfigMap.
        return ()
    running = (pod for pod in pods if pod.get("status", {}).get("phase") not in ("Succeeded", "Failed"))
    return [pod for pod in running if "deletionTimestamp" not in pod["metadata"]]


async def _is_leaving(pod: Object, owners: OwnerResolver, is_being_removed: RemovalCheck) -> bool:
    metadata = pod["metadata"]
    if metadata.get("ownerReferences"):
        return await is_deleted_with_owner(owners, pod, is_being_removed)
    return is_being_removed(ObjectRef("v1", "Pod", metadata["namespace"], metadata["name"]), pod)


async def _is_being_freed(cluster: Cluster, name: ObjectRef, is_being_removed: RemovalCheck) -> bool:
    owners, users = OwnerResolver(cluster), (await find_users(cluster, [name], is_being_removed)).get(name, [])
    failing = list(filter(_is_failing, await _active_pods(cluster, name.namespace)))
    return bool(users) and all([await _is_being_replaced(pod, name, failing, owners) for pod in users])


async def _is_being_replaced(pod: Object, used: ObjectRef, failing: Sequence[Object], owners: OwnerResolver) -> bool:
    """Whether a pod's workload rolls out a template without the object, and none of its new pods is `failing`."""
    ancestors = await owners.ancestors(pod)
    spec = next((owner["spec"] for name, owner in ancestors.items() if name.built_in in _ROLLING_KINDS), None)
    if spec is None or spec.get("paused") or spec.get("updateStrategy", {}).get("type") == "OnDelete":
        return False
    has_failed = any(_is_made_from(other, spec["template"]) for other in failing)
    return not has_failed and not uses(spec["template"], used.kind, used.name)


def _is_made_from(pod: Object, template: Object) -> bool:
    """Whether a pod was created from this template, judging by labels, images and references.

    The failing pods of an earlier rollout say nothing about the current one.
    """
    images = [{container.get("image") for container in part["spec"]["containers"]} for part in (template, pod)]
    is_alike = images[0] <= images[1] and references(template) <= references(pod)
    return is_alike and selects_pod(labels_of(template), labels_of(pod))


def _is_failing(pod: Object) -> bool:
    status = pod.get("status", {})
    containers = (*status.get("initContainerStatuses", ()), *status.get("containerStatuses", ()))
    return any(container.get("state", {}).get("waiting", {}).get("reason") in _FAILING for container in containers)
