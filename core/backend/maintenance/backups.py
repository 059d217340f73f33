"""Reports on backups and snapshots, from the journal and the home's files."""

from __future__ import annotations

import asyncio
import shlex
from contextlib import suppress
from pathlib import Path

from core.api.home.backups import LastBackup, Snapshot
from core.cluster.etcd.snapshots import cluster_of, is_intact, taken_at
from core.environment.backups.scheduled.folder import deployed_document
from core.environment.trash.discarding import snapshots_of
from core.store.buckets.path import Location, is_bucket, location
from core.store.operations import OperationRecord
from core.store.store import Store
from core.support.errors import NotFound


class Backups:
    """Implements `BackupsApi`."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def last_backup(self, environment: str) -> LastBackup:
        entries = reversed(self._entries(environment))
        backups = {entry.subject.partition("/")[2]: entry.ended for entry in entries if entry.ended}
        snapshots = {snapshot.cluster: snapshot.time for snapshot in reversed(await self.snapshots(environment))}
        return LastBackup(backups.pop("", None), backups, snapshots)

    async def directories(self, environment: str) -> list[Location]:
        files = [file for entry in self._entries(environment) if (file := _file_of(entry))]
        declared = deployed_document(self._store, environment)
        scheduled = [location(declared.backups.bucket)] if declared and declared.backups else []
        return list(dict.fromkeys([*(file.parent for file in files), *scheduled]))

    async def snapshots(self, environment: str) -> list[Snapshot]:
        self._store.environments.require(environment)
        snapshots = []
        for path in filter(cluster_of, snapshots_of(self._store, environment).glob("*")):
            # A maintenance run may be deleting old snapshots right now.
            with suppress(FileNotFoundError):
                snapshots.append(Snapshot(path, cluster_of(path), taken_at(path), path.stat().st_size))
        return sorted(snapshots, key=lambda snapshot: -snapshot.time)

    async def verify_snapshot(self, environment: str, name: str) -> str:
        paths = {snapshot.path.name: snapshot.path for snapshot in await self.snapshots(environment)}
        if name not in paths:
            raise NotFound(f"there is no snapshot {name} in environment {environment}")
        return "" if await asyncio.to_thread(is_intact, paths[name]) else "the snapshot is not what etcd saved"

    def _entries(self, environment: str) -> list[OperationRecord]:
        """The journal entries of the environment's successful backups.

        They are selected by its id, which excludes the backups of an earlier environment with the same name.
        """
        origin = self._store.environments.require(environment).id
        return self._store.operations.find(
            environment=environment, action="backup", result="succeeded", origins=[origin]
        )


def _file_of(entry: OperationRecord) -> Location | None:
    """The FILE argument of an entry's command `gondolier backup TARGET FILE`.

    None if the path was redacted or is relative, as it could be up to 0.3.0.
    """
    with suppress(ValueError, IndexError):
        file = shlex.split(entry.command)[3]
        return location(file) if is_bucket(file) or Path(file).is_absolute() else None
    return None
