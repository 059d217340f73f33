"""A volume has one writer, unless all who write to it say that it is `shared`.

Only new documents are checked: an environment that was deployed with several writers must stay usable.
"""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import Path
from core.model.contradiction import Contradiction
from core.model.host_data import is_system_path
from core.model.ports.connections import Unit, deployment_unit, scope_id
from core.model.schema.container import ClaimVolume, HostPathVolume
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod

SHARING = "`shared: true` if its programs are made to write side by side, or `read_only: true`"


def several_writers(expanded: Declaration) -> Iterator[Contradiction]:
    """Find the volumes to which several replicas, pods or containers would write."""
    for index, pod in enumerate(expanded.components):
        if isinstance(pod, KubernetesPod) and (conflict := replica_conflict(pod)):
            yield Contradiction(("components", index, "replicas"), conflict, f"1, or for that volume {SHARING}")
    mounts = list(_writable_mounts(expanded))
    writers: dict[tuple[str, str], set[Unit]] = {}
    for _, scope, unit, volume in mounts:
        writers.setdefault((scope, volume.title), set()).add(unit)
    for path, scope, unit, volume in mounts:
        if not volume.shared and (others := writers[scope, volume.title] - {unit}):
            other = "/".join(filter(None, min(others)))
            yield Contradiction(path, f"{volume.title}, to which {other} writes too", f"one writer, or {SHARING}")


def replica_conflict(pod: KubernetesPod) -> str:
    """Why a pod cannot have its number of replicas, or ""."""
    if pod.max_replicas < 2 or not pod.exclusive_volumes:
        return ""
    volumes = " and ".join(sorted(pod.exclusive_volumes))
    return f"{pod.max_replicas} replicas would write to the same files in {volumes}, which corrupts a database"


def _writable_mounts(expanded: Declaration) -> Iterator[tuple[Path, str, Unit, ClaimVolume | HostPathVolume]]:
    """Sockets, devices and logs of the machine's system are there for everybody."""
    for path, host, application in expanded.applications():
        for mount, volume in application.writable_volumes.items():
            if isinstance(volume, ClaimVolume) or not is_system_path(volume.path):
                yield (*path, "volumes", mount), scope_id(host), deployment_unit(host, application), volume
