"""Finds what an action would remove besides its target, so that guardrails also apply to that."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence

from core.api.live.clusters import Arguments
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.gitops.managed_objects import applied_objects
from core.kube.helm.revisions import find_revisions
from core.kube.objects.editing import read_object
from core.kube.operations.dependents import Inventory, contents, release_objects, with_dependents
from core.kube.operations.drain import sort_pods
from core.kube.operations.scale import desired_replicas
from core.kube.rows import PodRow
from core.kube.tables.kinds import CLAIM, POD

Finder = Callable[[Inventory, Target, Arguments], Awaitable[Sequence[Target]]]
"""Returns the objects that an action deletes itself."""


async def removed_by(cluster: Cluster, action: str, target: Target, arguments: Arguments) -> Sequence[Target]:
    """What an action removes besides its target, as far as the cluster shows; reads only.

    Raises:
        Trouble: the cluster does not answer.
    """
    find, inventory = REMOVALS.get(action), Inventory(cluster, target.cluster)
    deleted = await find(inventory, target, arguments) if find is not None else ()
    itself = (target.kind.id, target.namespace, target.name)
    removed = await with_dependents(inventory, deleted)
    return [other for other in removed if (other.kind.id, other.namespace, other.name) != itself]


async def _deleted(inventory: Inventory, target: Target, arguments: Arguments) -> Sequence[Target]:
    if arguments.get("propagation") == "Orphan":
        return await contents(inventory, target)
    return [await inventory.identified(target)]


async def _evicted(inventory: Inventory, node: Target, arguments: Arguments) -> Sequence[Target]:
    pods = sort_pods(await inventory.cluster.list(paths.pods(), PodRow, fields=f"spec.nodeName={node.name}"))
    leaving = (pod.metadata for pod in (*pods.moved, *pods.orphans))
    return [inventory.target(POD, pod.name, pod.namespace, pod.uid) for pod in leaving]


async def _uninstalled(inventory: Inventory, release: Target, arguments: Arguments) -> Sequence[Target]:
    return await release_objects(inventory, release)


async def _rolled_back(inventory: Inventory, release: Target, arguments: Arguments) -> Sequence[Target]:
    """The objects that the earlier revision does not have."""
    latest, *_ = await find_revisions(inventory.cluster, release.namespace, release.name)
    revision = _number(arguments, "revision") or latest.number - 1
    staying = await release_objects(inventory, release, revision)
    return [target for target in await release_objects(inventory, release) if target not in staying]


async def _scaled(inventory: Inventory, workload: Target, arguments: Arguments) -> Sequence[Target]:
    """The pods at zero replicas, and at any number the claims that go with the pods."""
    replicas = _number(arguments, "replicas")
    if replicas is None:
        return ()
    below = await with_dependents(inventory, [await inventory.identified(workload)]) if replicas == 0 else ()
    pods = [target for target in below if target.kind.built_in == "Pod"]
    return [*pods, *await _claims_beyond(inventory, workload, replicas)]


async def _scaled_down(inventory: Inventory, workload: Target, arguments: Arguments) -> Sequence[Target]:
    replicas = await desired_replicas(inventory.cluster, workload.kind.kind, workload.namespace, workload.name)
    return await _scaled(inventory, workload, {"replicas": replicas - 1}) if replicas else ()


async def _claims_beyond(inventory: Inventory, workload: Target, replicas: int) -> Sequence[Target]:
    """The claims of a StatefulSet's pods beyond this number, if its policy deletes them."""
    spec = (await inventory.manifest(workload)).get("spec", {})
    if spec.get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") != "Delete":
        return ()
    first = spec.get("ordinals", {}).get("start", 0)
    # kubernetes, pkg/controller/statefulset/stateful_set_utils.go, `getPersistentVolumeClaimName`
    names = {
        f"{template['metadata']['name']}-{workload.name}-{first + index}"
        for template in spec.get("volumeClaimTemplates") or ()
        for index in range(max(replicas, 0), spec.get("replicas", 1))
    }
    return [claim for claim in await inventory.of_kind(CLAIM, workload.namespace) if claim.name in names]


async def _pruned(inventory: Inventory, application: Target, arguments: Arguments) -> Sequence[Target]:
    """What Argo CD's last comparison marked; a commit that it has not seen yet may remove more."""
    if not arguments.get("prune") or arguments.get("mode") == "refresh":
        return ()
    resources = (await read_object(inventory.cluster, application)).get("status", {}).get("resources") or ()
    marked = [resource for resource in resources if resource.get("requiresPruning")]
    return await inventory.declared(applied_objects({"status": {"resources": marked}}))


def _number(arguments: Arguments, name: str) -> int | None:
    """An argument as the action reads it; None if it is missing or invalid, which the action refuses itself."""
    try:
        return int(arguments.get(name, ""))  # type: ignore[arg-type]
    except (TypeError, ValueError):
        return None


REMOVALS: Mapping[str, Finder] = {
    "delete": _deleted,
    "recreate": _deleted,
    "command": _deleted,
    "drain": _evicted,
    "uninstall": _uninstalled,
    "rollback-release": _rolled_back,
    "scale": _scaled,
    "scale-down": _scaled_down,
    "edit": _scaled,
    "apply": _scaled,
    "sync": _pruned,
}
"""By action id; a rollout replaces its pods and does not count."""
