"""Exports, backups, restores and the trash of a server's environments; the files are on this computer."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

from core.api.home.backups import BackupFile, RestorePoint, Snapshot, WrittenBackup
from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.api.home.prompts import Passphrase
from core.api.home.trash import TrashListing
from core.api.team.interface import SNAPSHOT_PREFIX, UPLOAD_PREFIX
from core.api.team.tasks import StoredBackup
from core.engine.step import Report
from core.remote.client import Client, path_of
from core.remote.guardrails import refuse_guarded
from core.remote.tasks import Reporting, Tasks
from core.store.buckets.path import Location, require_new_file
from core.support.errors import Refusal, Trouble


class ServerBackups:
    """The calls of `BackupsApi` that are not in the table."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def directories(self, environment: str) -> Sequence[Location]:
        """No directories, because the server's journal names only directories on the server."""
        await self._client.get(path_of(environment), dict)
        return ()

    async def snapshots(self, environment: str) -> Sequence[Snapshot]:
        from core.cluster.etcd.snapshots import cluster_of, taken_at

        names = await self._client.get(path_of(environment, "snapshots"), list[str])
        paths = sorted((Path(f"{SNAPSHOT_PREFIX}{environment}/{name}") for name in names), key=taken_at, reverse=True)
        return [Snapshot(path, cluster_of(path), taken_at(path)) for path in paths]

    async def verify_snapshot(self, environment: str, name: str) -> str:
        await self._client.get(path_of(environment), dict)
        raise Refusal("a server verifies a snapshot only when it takes or restores it", where=environment)


class ServerFiles:
    """The calls of `TransferApi` and `RestoresApi` that name an environment."""

    def __init__(self, client: Client, tasks: Tasks) -> None:
        self._client, self._tasks = client, tasks

    async def export(self, environment: str, file: Location, passphrase: Passphrase) -> str:
        return (await self._download(environment, file, passphrase, Reporting(), kind="export")).message

    async def backup(
        self, target: str, file: Location, passphrase: Passphrase, report: Report, *, with_volumes: bool = True
    ) -> WrittenBackup:
        environment, _, component = target.rstrip("/").partition("/")
        request = {"kind": "backup", "component": component, "volumes": with_volumes}
        return await self._download(environment, file, passphrase, Reporting(report), **request)

    async def request_backup(self, target: str, report: Report) -> str:
        environment, _, component = target.rstrip("/").partition("/")
        outcome = await self._tasks.run(_backups_path(environment), {"component": component}, Reporting(report))
        if not outcome.good:
            raise Trouble(outcome.message)
        return outcome.message

    async def _download(
        self, environment: str, file: Location, passphrase: Passphrase, printer: Printer, **request: object
    ) -> WrittenBackup:
        from core.environment.backups.exporting import describe_file
        from core.store.export_file import read_header

        await self._client.get(path_of(environment), dict)
        require_new_file(file)
        body = {**request, "passphrase": await passphrase()}
        task = await self._tasks.download(path_of(environment, "exports"), body, file, printer)
        label = (await asyncio.to_thread(read_header, file)).label
        return WrittenBackup(describe_file(environment, file), label.omitted if label else None, task.costs)

    async def backups(self, place: Location, *, verify: bool) -> list[BackupFile]:
        """The backups at "server:ENVIRONMENT[/NAME]"; without an environment, those of the server itself."""
        environment, name = _parts_of(place)
        path = _backups_path(environment)
        stored = [backup for backup in await self._client.get(path, list[StoredBackup]) if name in ("", backup.name)]
        problems = [
            await self._problem(environment, each.name) if verify and not each.problem else each.problem
            for each in stored
        ]
        return [
            BackupFile(
                Path(f"{SNAPSHOT_PREFIX}{environment}/{backup.name}"),
                backup.size,
                backup.format,
                backup.label,
                problem,
                backup.scheduled,
            )
            for backup, problem in zip(stored, problems, strict=True)
        ]

    async def _problem(self, environment: str, name: str) -> str:
        path = f"{_backups_path(environment)}/{quote(name, safe='')}/verification"
        if not environment:
            return (await self._client.post(path, StoredBackup)).problem
        outcome = await self._tasks.run(path, None, Reporting())
        return "" if outcome.good else outcome.message

    async def fetch_backup(self, place: Location, file: Location, passphrase: Passphrase) -> str:
        """Save a backup that the server keeps; an environment's is encrypted anew, with this passphrase."""
        environment, name = _parts_of(place)
        if not name:
            raise Refusal(f"{place} names no single backup", fix=f"`gondolier backups {place}` lists them")
        require_new_file(file)
        path = f"{_backups_path(environment)}/{quote(name, safe='')}"
        if environment:
            await self._tasks.download(f"{path}/copies", {"passphrase": await passphrase()}, file, Reporting())
        else:
            await self._tasks.save(path, file)
        whose = "your" if environment else "the server's"
        return f"{name} is in {file}, encrypted with {whose} passphrase"

    async def sent(self, point: RestorePoint) -> RestorePoint:
        """The same point after its file was sent, once for the calls that follow."""
        return replace(point, file=Path(f"{UPLOAD_PREFIX}{await self._tasks.upload(point.file)}"))

    async def describe_restore(
        self, point: RestorePoint, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Sequence[str]:
        path = path_of(point.environment, "restore", "consequences")
        return await self._client.post(path, list[str], _restoring(point, accepted, roll_back))

    async def restore(
        self, point: RestorePoint, printer: Printer, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Outcome:
        await refuse_guarded(self._client, "deploy", point.environment)
        return await self._tasks.run(
            path_of(point.environment, "restore"), _restoring(point, accepted, roll_back), printer
        )

    async def describe_recovery(self, environment: str, cluster: str, accepted: Collection[str] = ()) -> Sequence[str]:
        body = {"cluster": cluster, "accept_losses": list(accepted)}
        return await self._client.post(path_of(environment, "recovery", "consequences"), list[str], body)

    async def recover(
        self, environment: str, cluster: str, printer: Printer, accepted: Collection[str] = ()
    ) -> Outcome:
        await refuse_guarded(self._client, "deploy", environment)
        return await self._tasks.run(
            path_of(environment, "recovery"), {"cluster": cluster, "accept_losses": list(accepted)}, printer
        )

    async def trash(self) -> list[TrashListing]:
        return await self._client.get("/trash", list[TrashListing])

    async def restore_from_trash(self, name: str) -> str:
        return await self._client.message("POST", f"/trash/{quote(name, safe='')}/restore")

    async def delete_from_trash(self, name: str) -> None:
        await self._client.message("DELETE", f"/trash/{quote(name, safe='')}")


def _parts_of(place: Location) -> tuple[str, str]:
    environment, _, name = str(place).removeprefix(SNAPSHOT_PREFIX).partition("/")
    return environment, name


def _backups_path(environment: str) -> str:
    return path_of(environment, "backups") if environment else "/backups"


def _restoring(point: RestorePoint, accepted: Collection[str], roll_back: bool) -> dict[str, object]:
    if str(point.file).startswith(SNAPSHOT_PREFIX):
        source: dict[str, object] = {"snapshot": str(point.file).partition("/")[2]}
    else:
        source = {"upload": str(point.file).removeprefix(UPLOAD_PREFIX), "passphrase": point.passphrase}
    source |= {"draft": True} if point.onto_draft else {}
    if point.volume:
        source |= {"volume": point.volume.name, "into": point.volume.place}
    return {**source, "volumes": point.with_volumes, "roll_back": roll_back, "accept_losses": list(accepted)}
