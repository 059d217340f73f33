"""Selects a container of a pod: if a pod has several, the API server requires the name of one."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.support.errors import Trouble

_DEFAULT = "kubectl.kubernetes.io/default-container"
"""The annotation with the name of a pod's default container."""


async def read_pod(cluster: Cluster, target: Target) -> dict[str, Any]:
    """Read the pod.

    Raises:
        Trouble: it does not exist.
    """
    pod = await cluster.get(paths.pod(target.namespace, target.name))
    if pod is None:
        raise Trouble(f"pod {target.name} does not exist", where=cluster.name)
    return pod


def container_names(pod: Mapping[str, Any]) -> list[str]:
    """The containers of a pod in their order, except that the default container of kubectl comes first."""
    default = (pod["metadata"].get("annotations") or {}).get(_DEFAULT)
    return sorted(
        (container["name"] for container in pod["spec"]["containers"]), key=lambda name: bool(name != default)
    )


def running_debug_containers(pod: Mapping[str, Any]) -> list[str]:
    """The debug containers of a pod that still run."""
    statuses = (pod.get("status") or {}).get("ephemeralContainerStatuses") or ()
    return [status["name"] for status in statuses if "running" in (status.get("state") or {})]


async def container_of(cluster: Cluster, target: Target) -> str:
    """The container that the target names, otherwise the default container of the pod.

    Raises:
        Trouble: no container is named, and the pod does not exist.
    """
    return target.container or container_names(await read_pod(cluster, target))[0]
