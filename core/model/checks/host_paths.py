"""Restricts the directories of machines that containers can mount to an allowed list."""

from __future__ import annotations

import posixpath
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from core.model.base import Path
from core.model.contradiction import Contradiction
from core.model.schema.container import HostPathVolume
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod


def host_path_contradictions(declaration: Declaration, allowed: Sequence[str]) -> Iterator[Contradiction]:
    """Find all mounted directories of machines that are not inside an allowed one."""
    return forbidden_paths(_mounted_paths(declaration), allowed)


def forbidden_paths(mounted: Iterable[tuple[Path, str]], allowed: Sequence[str]) -> Iterator[Contradiction]:
    """Find those of these directories, each with its path in the data, that are not inside an allowed one."""
    for path, host_path in mounted:
        if not is_permitted(host_path, allowed):
            listed = ", ".join(allowed) or "none"
            yield Contradiction(
                path, f'"{host_path}"', f"a path inside one of `host_paths` in the settings file: {listed}"
            )


def is_permitted(host_path: str, allowed: Sequence[str]) -> bool:
    """Whether a path is an allowed one or below one, after normalisation."""
    path = posixpath.normpath(f"/{host_path}").lstrip("/")
    roots = (posixpath.normpath(f"/{root}").lstrip("/") for root in allowed)
    return any(not root or path == root or path.startswith(f"{root}/") for root in roots)


def _mounted_paths(declaration: Declaration) -> Iterator[tuple[Path, str]]:
    for index, component in enumerate(declaration.components):
        base_path: Path = ("components", index)
        if isinstance(component, KubernetesPod | DockerStandaloneHost):
            for position, application in enumerate(component.applications):
                for mount, volume in application.volumes.items():
                    if isinstance(volume, HostPathVolume):
                        yield (*base_path, "applications", position, "volumes", mount, "path"), volume.path
        elif isinstance(component, KubernetesManifest):
            yield from mounted_by_objects(component.manifests, (*base_path, "manifests"))


def mounted_by_objects(data: Any, base_path: Path = ()) -> Iterator[tuple[Path, str]]:
    """Find the `hostPath.path` of all volumes in raw objects, at any depth."""
    items = data.items() if isinstance(data, dict) else enumerate(data) if isinstance(data, list | tuple) else ()
    for key, value in items:
        if key == "hostPath" and isinstance(value, dict) and isinstance(value.get("path"), str):
            yield (*base_path, key, "path"), value["path"]
        else:
            yield from mounted_by_objects(value, (*base_path, key))
