"""The real machine behind the service."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from core.agent.backups.node import Node
from core.agent.backups.parts import Part
from core.agent.backups.rehearsal import rehearse_newest
from core.agent.backups.repository import Writer
from core.agent.backups.restic import Restic
from core.agent.backups.saving import Saver
from core.agent.backups.service import Outcome
from core.agent.backups.settings import FOLDER, RESTIC, BackupSettings
from core.agent.backups.sources import Volumes, docker_volumes, host_paths
from core.agent.common.files import age_of, read_file, write_file
from core.agent.common.kubernetes import open_api
from core.agent.rehearsals.result import Rehearsal
from core.agent.volumes.freezing import Freezer


class BackupMachine:
    """Implements `Machine`. Its own files are below `root`."""

    def __init__(self, settings: BackupSettings, program: str = RESTIC, root: Path = Path("/")) -> None:
        self._settings, self._root = settings, root
        self._folder = self._file(FOLDER).resolve()
        self._restic = Restic(settings.repository, program, str(self._folder / "cache"))
        self._writer = Writer(settings, self._restic)
        is_node = settings.role in ("control-plane", "node")
        self._node = Node(settings.machine, self._folder / "claims.json") if is_node else None
        etcd = self._node.save_etcd if self._node and settings.role == "control-plane" else None
        api = partial(open_api, timeout=3) if is_node else None
        self.saver = Saver(settings, self._writer, self._folder, Freezer(root / "run"), etcd, api)

    def now(self) -> float:
        return time.time()

    def read(self, path: str) -> str:
        return read_file(self._file(path))

    def age(self, path: str) -> float:
        return age_of(self._file(path))

    def write(self, path: str, text: str) -> None:
        write_file(self._file(path), text)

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
        present = self.volumes()
        present.sources += host_paths(self._settings)
        present.omitted |= self._settings.anonymous
        return self.saver.save(time, present, is_disturbed)

    def volumes(self) -> Volumes:
        return self._node.claims() if self._node else docker_volumes(self._settings)

    def snapshots(self) -> list[tuple[Part, bool]]:
        return self._restic.snapshots()

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        self._writer.forget(snapshots, prune=prune)

    def rehearse(self) -> list[Rehearsal]:
        return rehearse_newest(self._settings, self._restic)
