"""Backups, the trash and versions, for environments in the home and on the server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from core.api.home.artifacts import ArtifactsApi, BundleOptions
from core.api.home.backups import (
    BackupFile,
    RehearsedBackup,
    RestorePoint,
    RestoresApi,
    TransferApi,
    VolumeChoice,
    server_refusal,
)
from core.api.home.orphans import Orphan, OrphansApi
from core.api.home.prompts import Passphrase
from core.api.home.trash import TrashApi, TrashListing
from core.api.home.versions import ClusterVersions, KnownVersions, VersionsApi
from core.api.team.interface import SNAPSHOT_PREFIX, is_on_server
from core.cluster.encryption.snapshot_label import read_label
from core.engine.step import Report
from core.model.schema.providers import OpenStack
from core.remote.client import Client
from core.remote.parts.environments import ServerEnvironments
from core.remote.parts.files import ServerFiles
from core.remote.routing.places import Places, Router
from core.store.buckets.path import Location
from core.support.errors import NotFound, Refusal, Trouble


class AllTransfer:
    """Implements `TransferApi`."""

    def __init__(
        self, router: Router, local: TransferApi, remote: ServerFiles, environments: ServerEnvironments
    ) -> None:
        self.export = router.call(local.export, remote.export)
        self.backup = router.call(local.backup, remote.backup)
        self.request_backup = router.call(local.request_backup, remote.request_backup)
        # Always local: an environment reaches the server only by a move.
        self.import_ = local.import_
        self._environments, self._local, self._remote = environments, local, remote

    async def rehearse(self, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
        if str(place).startswith(SNAPSHOT_PREFIX):
            raise server_refusal(str(place).removeprefix(SNAPSHOT_PREFIX).partition("/")[0])
        try:
            return await self._local.rehearse(place, passphrase, report)
        except NotFound as missing:
            if missing.where in (await self._environments.overview()).environments:
                raise server_refusal(missing.where) from None
            raise

    async def backups(
        self, paths: Sequence[Location], passphrase: Passphrase | None = None, *, verify: bool = True
    ) -> Sequence[BackupFile]:
        """The backups at local and server paths, newest first. The server verifies its own with its own passphrase."""
        remote = [path for path in paths if str(path).startswith(SNAPSHOT_PREFIX)]
        listed = [*await self._local.backups([path for path in paths if path not in remote], passphrase, verify=verify)]
        for path in remote:
            listed += await self._remote.backups(path, verify=verify and passphrase is not None)
        return sorted(listed, key=lambda backup: -backup.label.time if backup.label else 0)


class _RestoreRouter(Router):
    """Routes a restore point to the side that has its file."""

    async def is_local(self, subject: object) -> bool:
        if isinstance(subject, RestorePoint):
            return not is_on_server(subject.file)
        return await super().is_local(subject)


class AllRestores:
    """Implements `RestoresApi`; an environment that neither has is recreated in the home."""

    def __init__(
        self, places: Places, local: RestoresApi, remote: ServerFiles, environments: ServerEnvironments, client: Client
    ) -> None:
        self._places, self._local, self._remote, self._environments = places, local, remote, environments
        router = _RestoreRouter(places, client)
        self.save_draft = local.save_draft
        self.describe_restore = router.call(local.describe_restore, remote.describe_restore)
        self.restore = router.call(local.restore, remote.restore)
        self.describe_recovery = router.call(local.describe_recovery, remote.describe_recovery)
        self.recover = router.call(local.recover, remote.recover)

    async def restore_point(self, file: Location, passphrase: Passphrase, *, with_volumes: bool = True) -> RestorePoint:
        if str(file).startswith(SNAPSHOT_PREFIX):
            return RestorePoint(str(file).removeprefix(SNAPSHOT_PREFIX).partition("/")[0], file, with_volumes)
        name = await asyncio.to_thread(_environment_of_snapshot, file)
        if name and await self._is_on_server(name):
            return await self._remote.sent(RestorePoint(name, file, with_volumes))
        return await self._routed(await self._local.restore_point(file, passphrase, with_volumes=with_volumes))

    async def _routed(self, point: RestorePoint) -> RestorePoint:
        """The point of a file that this computer has read, which is sent if the server has its environment."""
        if not await self._is_on_server(point.environment):
            return point
        if not await asyncio.to_thread(point.file.exists):
            name = f"{SNAPSHOT_PREFIX}{point.environment}/{point.file.name}"
            fix = f"`gondolier restore {name}` has the server read it from the document's bucket"
            raise Refusal(
                "a scheduled backup is no file that could be sent to the server", where=str(point.file), fix=fix
            )
        return await self._remote.sent(point)

    async def volume_point(self, file: Location, passphrase: Passphrase, volume: VolumeChoice) -> RestorePoint:
        if str(file).startswith(SNAPSHOT_PREFIX):
            point = await self.restore_point(file, passphrase)
            if volume.environment not in ("", point.environment):
                raise _stays_on_server(file)
            return replace(point, volume=volume)
        return await self._routed(await self._local.volume_point(file, passphrase, volume))

    async def extract_volume(self, file: Location, passphrase: Passphrase, name: str, folder: Path) -> str:
        if str(file).startswith(SNAPSHOT_PREFIX):
            raise _stays_on_server(file)
        return await self._local.extract_volume(file, passphrase, name, folder)

    async def _is_on_server(self, name: str) -> bool:
        return not await self._places.is_local(name) and name in (await self._environments.overview()).environments


def _stays_on_server(file: Location) -> Refusal:
    """Data that leaves its environment needs the right to export, which a restore does not check."""
    fix = f"`gondolier backups {file} --fetch FILE` saves it here; restore the volume from that file"
    return Refusal("the server restores a backup only into the environment that it is of", where=str(file), fix=fix)


def _environment_of_snapshot(file: Location) -> str:
    """The environment in a snapshot's label; "" for anything else, whose errors the home's own attempt reports."""
    with suppress(Trouble, OSError), file.open("rb") as content:
        return label.environment if (label := read_label(content)) else ""
    return ""


class AllTrash:
    """Implements `TrashApi`."""

    def __init__(self, local: TrashApi, remote: ServerFiles) -> None:
        self._local, self._remote = local, remote

    async def entries(self, name: str | None = None) -> Sequence[TrashListing]:
        if name is not None and await self._is_local(name):
            return await self._local.entries(name)
        entries = sorted((*await self._local.entries(), *await self._remote.trash()), key=lambda entry: -entry.time)
        if name is not None and not (entries := [entry for entry in entries if entry.id == name]):
            return await self._local.entries(name)
        return entries

    async def restore(self, name: str) -> str:
        return await (self._local.restore if await self._is_local(name) else self._remote.restore_from_trash)(name)

    async def empty(self, names: Sequence[str]) -> str:
        local = [name for name in names if await self._is_local(name)]
        for name in (name for name in names if name not in local):
            await self._remote.delete_from_trash(name)
        message = await self._local.empty(local)
        return f"deleted for good: {', '.join(names)}" if names else message

    async def _is_local(self, name: str) -> bool:
        return any(entry.id == name for entry in await self._local.entries())


class LocalArtifacts:
    """Implements `ArtifactsApi`; a bundle is made of what this computer downloads."""

    def __init__(self, places: Places, local: ArtifactsApi, remote: ServerEnvironments) -> None:
        self._places, self._local, self._remote = places, local, remote
        # Always local: an image belongs to no environment.
        self.image = local.image

    async def bundle(self, environment: str, file: Path, options: BundleOptions, report: Report) -> str:
        if not await self._places.is_local(environment):
            await self._remote.get(environment)
            fix = "save its document in a home of your own with `gondolier apply --local`, and write the bundle there"
            raise Refusal("the server writes no bundles", where=environment, fix=fix)
        return await self._local.bundle(environment, file, options, report)


class LocalOrphans:
    """Implements `OrphansApi`; what belongs to an environment of the server is none."""

    def __init__(self, local: OrphansApi, remote: ServerEnvironments) -> None:
        self._local, self._remote = local, remote
        # Always local: it uses this computer's login to the cloud.
        self.remove = local.remove

    async def find(self, clouds: Sequence[OpenStack] = ()) -> Sequence[Orphan]:
        orphans, remote = await self._local.find(clouds), (await self._remote.overview()).environments
        return [orphan for orphan in orphans if orphan.environment not in remote]


class AllVersions:
    """Implements `VersionsApi`; the table is the home's, the clusters are all."""

    def __init__(self, router: Router, local: VersionsApi, client: Client) -> None:
        self._router, self._local, self._client = router, local, client
        # Always local.
        self.read = local.read
        self.accept = local.accept

    async def known(self, environment: str = "") -> KnownVersions:
        known = await self._local.known(environment)
        if environment and await self._router.is_local(environment):
            return known
        remote = await self._client.get("/versions", list[ClusterVersions])
        wanted = (cluster for cluster in remote if environment in ("", cluster.environment))
        return replace(known, clusters=(*known.clusters, *wanted))
