"""The real machine behind the service."""

from __future__ import annotations

import math
import os
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from .freezing import Freezer
from .node import Node
from .parts import Part
from .rehearsal import rehearse_newest
from .repository import Writer
from .restic import Restic
from .saving import Saver
from .service import Outcome
from .settings import FOLDER, RESTIC, Settings
from .sources import Found, docker_volumes, host_paths
from .status import Rehearsal


class ThisMachine:
    """Implements `Machine`. Its own files are below `root`."""

    def __init__(self, settings: Settings, program: str = RESTIC, root: Path = Path("/")) -> None:
        self._settings, self._root = settings, root
        self._folder = self._file(FOLDER).resolve()
        self._restic = Restic(settings.repository, program, str(self._folder / "cache"))
        self._writer = Writer(settings, self._restic)
        is_node = settings.role in ("control-plane", "node")
        self._node = Node(settings.machine, self._folder / "claims.json") if is_node else None
        etcd = self._node.save_etcd if self._node and settings.role == "control-plane" else None
        self.saver = Saver(settings, self._writer, self._folder, Freezer(root / "run"), etcd)

    def now(self) -> float:
        return time.time()

    def read(self, path: str) -> str:
        try:
            return self._file(path).read_text(encoding="utf-8", errors="replace")
        except FileNotFoundError:
            return ""

    def age(self, path: str) -> float:
        try:
            return time.time() - self._file(path).stat().st_mtime
        except FileNotFoundError:
            return math.inf

    def write(self, path: str, text: str) -> None:
        draft = self._file(path).with_suffix(".new")
        with draft.open("w", encoding="utf-8") as stream:
            os.fchmod(stream.fileno(), 0o644)
            stream.write(text)
            stream.flush()
            os.fsync(stream.fileno())
        draft.replace(self._file(path))

    def remove(self, path: str) -> None:
        self._file(path).unlink(missing_ok=True)

    def _file(self, path: str) -> Path:
        return self._root / path.lstrip("/")

    def log(self, line: str) -> None:
        print(line, flush=True)

    def publish(self, status: str) -> None:
        if self._node:
            self._node.publish(status)

    def prepare(self) -> None:
        self._writer.prepare()

    def save(self, time: int, is_disturbed: Callable[[], bool]) -> Outcome:
        found = self.volumes()
        found.sources += host_paths(self._settings)
        found.omitted |= self._settings.anonymous
        return self.saver.save(time, found, is_disturbed)

    def volumes(self) -> Found:
        return self._node.claims() if self._node else docker_volumes(self._settings)

    def snapshots(self) -> list[tuple[Part, bool]]:
        return self._restic.snapshots()

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        self._writer.forget(snapshots, prune=prune)

    def rehearse(self) -> list[Rehearsal]:
        return rehearse_newest(self._settings, self._restic)
