"""The parts that only commands use, for environments in the home and on the server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from core.api.home.artifacts import BundleOptions
from core.api.home.backups import RestorePoint
from core.api.home.orphans import Orphan
from core.api.home.prompts import Passphrase
from core.api.home.trash import TrashApi, TrashListing
from core.api.home.versions import ClusterVersions, KnownVersions
from core.api.team.interface import SNAPSHOT_PREFIX
from core.cluster.encryption.snapshot_label import read_label
from core.engine.step import Report
from core.model.schema.providers import OpenStack
from core.remote.client import Client
from core.remote.parts.environments import ServerEnvironments
from core.remote.parts.files import UPLOAD_PREFIX, ServerFiles
from core.remote.routing.places import Places, Routed
from core.remote.tasks import Tasks
from core.support.errors import Refusal


class AllForeground(Routed):
    """Implements `ForegroundApi`; the server has no lock to check, because it has a queue."""

    def __init__(self, places: Places, own: object, held: object, tasks: Tasks) -> None:
        super().__init__(places, own, held)
        self._tasks = tasks

    async def cancel(self) -> bool:
        return await self._tasks.cancel() or bool(await self._own.cancel())


class AllRestores(Routed):
    """Implements `RestoresApi`; an environment that neither has is recreated in the home."""

    _held: ServerFiles

    def __init__(self, places: Places, own: object, held: ServerFiles, environments: ServerEnvironments) -> None:
        super().__init__(places, own, held)
        self._environments = environments

    async def restore_point(self, file: Path, passphrase: Passphrase, *, with_volumes: bool = True) -> RestorePoint:
        if str(file).startswith(SNAPSHOT_PREFIX):
            return RestorePoint(str(file).removeprefix(SNAPSHOT_PREFIX).partition("/")[0], file, with_volumes)
        name = await asyncio.to_thread(_environment_of_snapshot, file)
        if name and await self._is_on_server(name):
            return await self._held.sent(RestorePoint(name, file, with_volumes))
        point: RestorePoint = await self._own.restore_point(file, passphrase, with_volumes=with_volumes)
        return await self._held.sent(point) if await self._is_on_server(point.environment) else point

    async def _is_on_server(self, name: str) -> bool:
        return not await self._places.is_here(name) and name in (await self._environments.overview()).environments

    async def _is_here(self, subject: object) -> bool:
        if isinstance(subject, RestorePoint):
            return not str(subject.file).startswith((SNAPSHOT_PREFIX, UPLOAD_PREFIX))
        return await super()._is_here(subject)


def _environment_of_snapshot(file: Path) -> str:
    with file.open("rb") as content:
        label = read_label(content)
    return label.environment if label else ""


class AllTrash:
    """Implements `TrashApi`."""

    def __init__(self, own: TrashApi, held: ServerFiles) -> None:
        self._own, self._held = own, held

    async def entries(self, name: str | None = None) -> Sequence[TrashListing]:
        if name is not None and await self._is_here(name):
            return await self._own.entries(name)
        entries = sorted((*await self._own.entries(), *await self._held.trash()), key=lambda entry: -entry.time)
        if name is not None and not (entries := [entry for entry in entries if entry.id == name]):
            return await self._own.entries(name)
        return entries

    async def restore(self, name: str) -> str:
        return await (self._own.restore if await self._is_here(name) else self._held.restore_from_trash)(name)

    async def empty(self, names: Sequence[str]) -> str:
        own = [name for name in names if await self._is_here(name)]
        for name in (name for name in names if name not in own):
            await self._held.delete_from_trash(name)
        message = await self._own.empty(own)
        return f"deleted for good: {', '.join(names)}" if names else message

    async def _is_here(self, name: str) -> bool:
        return any(entry.id == name for entry in await self._own.entries())


class OwnArtifacts(Routed):
    """Implements `ArtifactsApi`; a bundle is made of what this computer downloads."""

    async def bundle(self, environment: str, file: Path, options: BundleOptions, report: Report) -> str:
        if not await self._places.is_here(environment):
            await self._held.get(environment)
            fix = "save its document in a home of your own with `gondolier apply --local`, and write the bundle there"
            raise Refusal("the server writes no bundles", where=environment, fix=fix)
        return str(await self._own.bundle(environment, file, options, report))


class OwnOrphans(Routed):
    """Implements `OrphansApi`; what belongs to an environment of the server is none."""

    async def find(self, clouds: Sequence[OpenStack] = ()) -> Sequence[Orphan]:
        orphans, held = await self._own.find(clouds), (await self._held.overview()).environments
        return [orphan for orphan in orphans if orphan.environment not in held]


class AllVersions(Routed):
    """Implements `VersionsApi`; the table is the home's, the clusters are all."""

    def __init__(self, places: Places, own: object, client: Client) -> None:
        super().__init__(places, own, None)
        self._client = client

    async def known(self) -> KnownVersions:
        known: KnownVersions = await self._own.known()
        return replace(known, clusters=(*known.clusters, *await self._client.get("/versions", list[ClusterVersions])))
