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
from core.kube.client.lazy_imports import ensure_kubernetes_asyncio
from core.kube.client.models import request_body
from core.kube.client.watch import Added, Deleted, Modified, watch
from core.kube.rows import ContainerStatus, PodRow
from core.support.errors import Trouble

LABELS = {"app.kubernetes.io/managed-by": "gondolier-debug"}
"""The labels of debug pods on nodes, which prove that one may be removed."""

LIFETIME = 4 * 3600
"""Seconds after which Kubernetes ends a debug pod on a node, if nobody removes it."""

_CONTAINER = "debugger"
_HOST_VOLUME = "host-root"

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

_PERMANENT_FAILURES = frozenset(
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


async def debug_container(image: str, profile: Profile, target_container: str) -> Object:
    """An ephemeral container that sees the processes of `target_container`."""
    await ensure_kubernetes_asyncio()
    from kubernetes_asyncio.client import V1EphemeralContainer

    fields = _container_fields(f"{_CONTAINER}-{secrets.token_hex(3)}", image, _IN_POD[profile])
    return request_body(V1EphemeralContainer(target_container_name=target_container, **fields))


async def node_pod(node: str, image: str, profile: Profile) -> Object:
    """A pod on a node, with the host's namespaces and its files in /host, as far as the profile allows."""
    await ensure_kubernetes_asyncio()
    from kubernetes_asyncio import client

    container = client.V1Container(**_container_fields(_CONTAINER, image, _ON_NODE[profile]))
    spec = client.V1PodSpec(
        node_name=node,
        restart_policy="Never",
        tolerations=[client.V1Toleration(operator="Exists")],
        active_deadline_seconds=LIFETIME,
        termination_grace_period_seconds=0,
        automount_service_account_token=False,
        containers=[container],
    )
    if profile in _WITH_HOST_FILES:
        container.volume_mounts = [client.V1VolumeMount(name=_HOST_VOLUME, mount_path="/host")]
        spec.volumes = [client.V1Volume(name=_HOST_VOLUME, host_path=client.V1HostPathVolumeSource(path="/"))]
    if profile in _WITH_HOST_NAMESPACES:
        spec.host_network = spec.host_pid = spec.host_ipc = True
    # A node's name can be longer than a pod's may be with the suffix.
    metadata = client.V1ObjectMeta(name=f"node-debugger-{node[:200]}-{secrets.token_hex(3)}", labels=LABELS)
    return request_body(client.V1Pod(api_version="v1", kind="Pod", metadata=metadata, spec=spec))


async def add_container(cluster: Cluster, target: Target, container: Object) -> Object:
    """Add an ephemeral container to a pod; returns the pod."""
    path = paths.pod(target.namespace, target.name, "ephemeralcontainers")
    return await cluster.patch_strategic(path, {"spec": {"ephemeralContainers": [container]}}, uid=target.uid)


async def waiting_reasons(cluster: Cluster, namespace: str, pod: str, container: str) -> AsyncGenerator[str, None]:
    """Why a container does not run yet, with each change; ends when it runs.

    Raises:
        Trouble: it cannot start, or its pod was deleted.
    """
    last_reason = ""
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
            if reason != last_reason:
                last_reason = reason
                yield reason


def _container_fields(name: str, image: str, security: Object) -> dict[str, Any]:
    return {
        "name": name,
        "image": image,
        "stdin": True,
        "tty": True,
        "image_pull_policy": "IfNotPresent",
        "termination_message_policy": "File",
        "security_context": security or None,
    }


def _status(pod: PodRow, container: str) -> ContainerStatus | None:
    statuses = (*pod.status.ephemeral_container_statuses, *pod.status.container_statuses)
    return next((status for status in statuses if status.name == container), None)


def _reason(status: ContainerStatus | None, container: str, where: str) -> str:
    if status is None:
        return "the node has not started it yet"
    if ended := status.state.terminated:
        why = ": ".join(part for part in (ended.reason, ended.message) if part)
        fix = "use an image that starts a shell"
        raise Trouble(f"{container} ended at once with exit code {ended.exit_code}: {why}", where=where, fix=fix)
    waiting = status.state.waiting
    text = ": ".join(part for part in (waiting.reason, waiting.message) if part) if waiting else "starting"
    if waiting and waiting.reason in _PERMANENT_FAILURES:
        raise Trouble(f"{container} cannot start: {text}", where=where, fix="use another image or profile")
    return text
