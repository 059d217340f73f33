"""Remembers debug pods on nodes until they are removed: a small file for each, with the process that made it."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from core.api.objects import ClusterRef
from core.store.home import private_directory
from core.support.processes import Process, this_process


@dataclass(frozen=True, slots=True)
class DebugPod:
    """The place of a debug pod."""

    cluster: ClusterRef
    namespace: str
    name: str


class DebugPods:
    """The debug pods of a home directory."""

    def __init__(self, home: Path) -> None:
        self._directory = home / "debug-pods"

    def add(self, pod: DebugPod) -> None:
        """Remember a pod that this process is about to create."""
        file = private_directory(self._directory) / f"{pod.name}.json"
        file.touch(mode=0o600)
        file.write_text(json.dumps({"pod": asdict(pod), "process": asdict(this_process())}), encoding="utf-8")

    def remove(self, name: str) -> None:
        """Forget a pod that no longer exists."""
        (self._directory / f"{name}.json").unlink(missing_ok=True)

    def left(self) -> Sequence[DebugPod]:
        """The pods whose processes have ended; those of other computers are left to them."""
        return [pod for file in sorted(self._directory.glob("*.json")) if (pod := _left(file)) is not None]


def _left(file: Path) -> DebugPod | None:
    try:
        record = json.loads(file.read_text(encoding="utf-8"))
        process, pod = Process(**record["process"]), record["pod"]
        cluster = ClusterRef(**pod["cluster"])
    except (OSError, ValueError, KeyError, TypeError):
        # Its process was killed while it wrote the file, before the pod was created.
        file.unlink(missing_ok=True)
        return None
    if not process.is_local or process.is_running:
        return None
    return DebugPod(cluster, pod["namespace"], pod["name"])
