"""Builds debug containers like `kubectl debug`, and waits until they run.

Source: k8s.io/kubectl, pkg/cmd/debug/debug.go (generateDebugContainer, generateNodeDebugPod) and profiles.go.
"""

from __future__ import annotations

import secrets
from collections.abc import AsyncGenerator, Mapping
from contextlib import aclosing
from typing import Any

from core.api.live.debugging import Profile
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.watch import Added, Deleted, Modified, watch
from core.kube.rows import ContainerStatus, PodRow
from core.support.errors import Trouble

LABELS = {"app.kubernetes.io/managed-by": "gondolier-debug"}
"""The labels of debug pods on nodes, which prove that one may be removed."""

LIFETIME = 4 * 3600
"""Seconds after which Kubernetes ends a debug pod on a node, should nobody remove it."""

_CONTAINER = "debugger"
_HOST = {"name": "host-root", "hostPath": {"path": "/"}}

_RESTRICTED = {
    "runAsNonRoot": True,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}
_NETWORK = {"capabilities": {"add": ["NET_ADMIN", "NET_RAW"]}}

_IN_POD: Mapping[Profile, Object] = {
    "general": {"capabilities": {"add": ["SYS_PTRACE"]}},
    "baseline": {},
    "restricted": _RESTRICTED,
    "netadmin": _NETWORK,
    "sysadmin": {"privileged": True},
}
_ON_NODE: Mapping[Profile, Object] = {**_IN_POD, "general": {}}
_WITH_HOST_FILES = ("general", "sysadmin")
_WITH_HOST_NAMESPACES = ("general", "netadmin", "sysadmin")

_HOPELESS = frozenset(
    {
        "ImagePullBackOff",
        "InvalidImageName",
        "ErrImageNeverPull",
        "CreateContainerConfigError",
        "CreateContainerError",
        "RunContainerError",
    }
)
"""Reasons with which the kubelet says that waiting does not help (kubernetes, pkg/kubelet/images and kuberuntime)."""


def debug_container(image: str, profile: Profile, beside: str) -> Object:
    """An ephemeral container that sees the processes of the container `beside`."""
    return _container(f"{_CONTAINER}-{secrets.token_hex(3)}", image, _IN_POD[profile]) | {"targetContainerName": beside}


def node_pod(node: str, image: str, profile: Profile) -> Object:
    """A pod on a node, with the host's namespaces and its files in /host, as far as the profile allows."""
    container = _container(_CONTAINER, image, _ON_NODE[profile])
    spec: Object = {
        "nodeName": node,
        "restartPolicy": "Never",
        "tolerations": [{"operator": "Exists"}],
        "activeDeadlineSeconds": LIFETIME,
        "terminationGracePeriodSeconds": 0,
        "automountServiceAccountToken": False,
        "containers": [container],
    }
    if profile in _WITH_HOST_FILES:
        container["volumeMounts"] = [{"name": _HOST["name"], "mountPath": "/host"}]
        spec["volumes"] = [_HOST]
    if profile in _WITH_HOST_NAMESPACES:
        spec |= {"hostNetwork": True, "hostPID": True, "hostIPC": True}
    # A node's name can be longer than a pod's may be with the suffix.
    name = f"node-debugger-{node[:200]}-{secrets.token_hex(3)}"
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": LABELS}, "spec": spec}


async def add_container(cluster: Cluster, target: Target, container: Object) -> Object:
    """Add an ephemeral container to a pod; returns the pod."""
    path = paths.pod(target.namespace, target.name, "ephemeralcontainers")
    return await cluster.patch_strategic(path, {"spec": {"ephemeralContainers": [container]}}, uid=target.uid)


async def waiting_reasons(cluster: Cluster, namespace: str, pod: str, container: str) -> AsyncGenerator[str, None]:
    """Why a container does not run yet, with each change; ends when it runs.

    Raises:
        Trouble: it cannot start, or its pod was deleted.
    """
    said = ""
    async with aclosing(watch(cluster, paths.pods(namespace), PodRow, fields=f"metadata.name={pod}")) as deltas:
        async for delta in deltas:
            if isinstance(delta, Deleted):
                raise Trouble(f"pod {pod} was deleted", where=cluster.name)
            if not isinstance(delta, Added | Modified):
                continue
            status = _status(delta.row, container)
            if status is not None and status.state.running is not None:
                return
            reason = _reason(status, container, cluster.name)
            if reason != said:
                said = reason
                yield reason


def _container(name: str, image: str, security: Object) -> dict[str, Any]:
    made: dict[str, Any] = {
        "name": name,
        "image": image,
        "stdin": True,
        "tty": True,
        "imagePullPolicy": "IfNotPresent",
        "terminationMessagePolicy": "File",
    }
    return made | ({"securityContext": security} if security else {})


def _status(pod: PodRow, container: str) -> ContainerStatus | None:
    every = (*pod.status.ephemeral_container_statuses, *pod.status.container_statuses)
    return next((status for status in every if status.name == container), None)


def _reason(status: ContainerStatus | None, container: str, where: str) -> str:
    if status is None:
        return "the node has not started it yet"
    if ended := status.state.terminated:
        why = ": ".join(part for part in (ended.reason, ended.message) if part)
        fix = "use an image that starts a shell"
        raise Trouble(f"{container} ended at once with exit code {ended.exit_code}: {why}", where=where, fix=fix)
    waiting = status.state.waiting
    text = ": ".join(part for part in (waiting.reason, waiting.message) if part) if waiting else "starting"
    if waiting and waiting.reason in _HOPELESS:
        raise Trouble(f"{container} cannot start: {text}", where=where, fix="use another image or profile")
    return text
