"""Which directories of machines a document lets applications write to, and which of them are data. Pure functions."""

from __future__ import annotations

import posixpath
from collections.abc import Iterable, Iterator
from typing import Any

from core.model.schema.components import Component
from core.model.schema.container import HostPathVolume
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.release import HelmRelease

SYSTEM = "it belongs to the machine's system"

_DATA_ROOT = "/var/lib/gondolier-data"
_SYSTEM_TREES = (
    *("/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/opt/cni", "/proc", "/run", "/sbin", "/sys", "/tmp", "/usr"),
    *(f"/var/{name}" for name in ("cache", "lock", "log", "run", "tmp")),
    *(f"/var/lib/{name}" for name in ("apt", "calico", "cni", "containerd", "docker", "dpkg", "etcd", "kubelet")),
    "/var/lib/systemd",
)


def is_within(path: str, directory: str) -> bool:
    """Whether a plain absolute path is the directory, or below it."""
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def overlaps(first: str, second: str) -> bool:
    """Whether one of two plain absolute paths contains the other."""
    return is_within(first, second) or is_within(second, first)


def is_system_path(path: str) -> bool:
    """Whether the machine needs what is in a directory, so that no restore may replace it; a home has login keys."""
    is_login = path in ("/home", "/root") or posixpath.dirname(path) == "/home" or ".ssh" in path.split("/")
    is_ours = path.startswith("/var/lib/gondolier") and not path.startswith(f"{_DATA_ROOT}/")
    return is_login or is_ours or any(overlaps(path, tree) for tree in _SYSTEM_TREES)


def data_paths(paths: Iterable[str]) -> list[str]:
    """The paths that are data, without those that lie in another one."""
    data = {path for path in paths if not is_system_path(path)}
    return sorted(path for path in data if not any(is_within(path, other) for other in data - {path}))


def declared_host_paths(environment: Declaration, name: str) -> list[str]:
    """The host paths that applications of a cluster or Docker host may write to, also those of the system."""
    return sorted({path for component in _applications_in(environment, name) for path in _paths_of(component)})


def release_namespaces(environment: Declaration, cluster: str) -> list[str]:
    """The namespaces of a cluster's Helm releases, whose host paths show only in their pods."""
    releases = (each for each in _applications_in(environment, cluster) if isinstance(each, HelmRelease))
    return sorted({release.namespace or "default" for release in releases})


def claim_pools(environment: Declaration, cluster: str) -> dict[str, str]:
    """The pool of each of a cluster's pods, or "", by its claims as "namespace/name"."""
    pods = sorted(environment.pods(cluster), key=lambda pod: bool(pod.pool))
    return {f"default/{claim}": pod.pool or "" for pod in pods for claim in pod.claims}


def _applications_in(environment: Declaration, name: str) -> Iterator[Component]:
    """A pod network's files describe one machine, and its agent writes them again."""
    for component in environment.components:
        if getattr(component, "cluster", component.name) == name and not getattr(component, "pod_network", False):
            yield component


def _paths_of(component: Component) -> Iterator[str]:
    if isinstance(component, KubernetesPod | DockerStandaloneHost):
        volumes = (volume for application in component.applications for volume in application.volumes.values())
        yield from (
            plain_path(volume.path) for volume in volumes if isinstance(volume, HostPathVolume) and not volume.read_only
        )
    elif isinstance(component, KubernetesManifest):
        yield from writable_host_paths(component.manifests)


def writable_host_paths(data: Any) -> Iterator[str]:
    """The host paths that containers mount for writing, in the pod specs of raw objects, at any depth."""
    if isinstance(data, dict) and "containers" in data:
        yield from _written_by(data)
    elif isinstance(data, dict | list | tuple):
        for value in data.values() if isinstance(data, dict) else data:
            yield from writable_host_paths(value)


def _written_by(spec: dict[str, Any]) -> Iterator[str]:
    containers = (*_mappings(spec, "containers"), *_mappings(spec, "initContainers"))
    mounts = (mount for container in containers for mount in _mappings(container, "volumeMounts"))
    written = [mount.get("name") for mount in mounts if not mount.get("readOnly")]
    for source in (volume.get("hostPath") for volume in _mappings(spec, "volumes") if volume.get("name") in written):
        if isinstance(source, dict) and isinstance(source.get("path"), str):
            yield plain_path(source["path"])


def _mappings(parent: dict[str, Any], key: str) -> list[dict[str, Any]]:
    """A custom resource may have anything under these keys."""
    items = parent.get(key)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list | tuple) else []


def plain_path(path: str) -> str:
    """A path in a container as runtimes compare it: absolute, and without `.` or repeated and trailing slashes."""
    return posixpath.normpath(f"/{path.lstrip('/')}")
