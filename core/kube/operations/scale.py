"""Reads and sets the number of replicas of a workload through its scale subresource."""

from __future__ import annotations

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict
from core.support.backoff import Backoff
from core.support.errors import Transient, Trouble

_ATTEMPTS = 20

_SCALABLE = {
    "Deployment": ("apps/v1", "deployments"),
    "ReplicaSet": ("apps/v1", "replicasets"),
    "StatefulSet": ("apps/v1", "statefulsets"),
    "ReplicationController": ("v1", "replicationcontrollers"),
}


async def scale(cluster: Cluster, kind: str, namespace: str, name: str, replicas: int, *, uid: str = "") -> int:
    """Set the desired number of replicas and return the previous one; `uid` is an optional precondition.

    Raises:
        Conflict: the workload was replaced by another one with the same name.
        Trouble: the workload does not exist, or its kind cannot be scaled.
    """
    path, workload, pauses = _path(cluster, kind, namespace, name), f"{kind} {namespace}/{name}", Backoff()
    for _ in range(_ATTEMPTS):
        subresource = await _read(cluster, path, workload)
        metadata, before = subresource["metadata"], _replicas(subresource)
        if uid and metadata["uid"] != uid:
            raise Conflict(
                f"{workload} was replaced by a new object", where=cluster.name, fix="check it, then try again"
            )
        if before == replicas:
            return before
        try:
            version = {"resourceVersion": metadata["resourceVersion"]}
            await cluster.patch(path, {"metadata": version, "spec": {"replicas": replicas}})
            return before
        except Conflict:
            await pauses.wait()
    raise Transient(f"{workload} changes too often to be scaled", where=cluster.name)


async def desired_replicas(cluster: Cluster, kind: str, namespace: str, name: str) -> int:
    """The desired number of replicas.

    Raises:
        Trouble: the workload does not exist, or its kind cannot be scaled.
    """
    return _replicas(await _read(cluster, _path(cluster, kind, namespace, name), f"{kind} {namespace}/{name}"))


def _path(cluster: Cluster, kind: str, namespace: str, name: str) -> str:
    if kind not in _SCALABLE:
        raise Trouble(f"a {kind} cannot be scaled", where=cluster.name, fix=f"one of {', '.join(_SCALABLE)} can")
    version, resource = _SCALABLE[kind]
    return paths.item(version, resource, namespace, name, "scale")


async def _read(cluster: Cluster, path: str, workload: str) -> Object:
    subresource = await cluster.get(path)
    if subresource is None:
        raise Trouble(f"{workload} does not exist", where=cluster.name)
    return subresource


def _replicas(subresource: Object) -> int:
    # The API omits the field if it is zero.
    replicas: int = subresource.get("spec", {}).get("replicas", 0)
    return replicas
