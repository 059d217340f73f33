"""The backups that the server writes: those of each environment for its owners, its own for administrators."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Path
from fastapi.responses import StreamingResponse
from pydantic import Field

from core.api.home import orders
from core.api.home.orders import Order
from core.api.team.tasks import StoredBackup, Task
from core.backend.maintenance.transfer import backup_file
from core.environment.backups.listing import ListedBackup, list_backups
from core.server.backups import own_backups, verify_own_backup
from core.server.routes.bodies import Body, Passphrase, Word
from core.server.routes.files import BINARY, sealed
from core.server.routes.requests import Anybody, CallerRequest, Member, Queue
from core.server.tasks.stored_backups import find_backup, stored_backups
from core.store.buckets.path import Location
from core.support.errors import NotFound, Refusal

router = APIRouter(tags=["files"])

Name = Annotated[str, Path(max_length=200)]
_CHUNK = 1 << 20


class Copy(Body):
    """The passphrase with which the copy is encrypted."""

    passphrase: Passphrase


class BackupRequest(Body):
    component: Word = Field("", description="The only cluster or Docker host that writes its part.")


@router.get("/environments/{environment}/backups")
async def list_stored_backups(request: Member) -> list[StoredBackup]:
    """The nightly and the scheduled backups of an environment, newest first."""
    request.caller.require("restore", request.name)
    return [_stored(backup) for backup in await request.call(stored_backups, request.record)]


@router.post("/environments/{environment}/backups", status_code=202)
async def request_backup(request: Member, queue: Queue, wanted: BackupRequest) -> Task:
    """Queue a backup that the machines write to the document's bucket; the task's message is its name."""
    return await queue.submit(request, Order(orders.REQUEST_BACKUP, wanted.component))


@router.post("/environments/{environment}/backups/{backup}/verification", status_code=202)
async def verify_stored_backup(request: Member, queue: Queue, backup: Name) -> Task:
    """Queue the reading of a backup's snapshots, keys and volumes; the task fails if one is damaged."""
    request.caller.require("restore", request.name)
    await request.call(find_backup, request.record, backup)
    return await queue.submit(request, Order(orders.VERIFY_BACKUP, backup))


@router.post("/environments/{environment}/backups/{backup}/copies", status_code=202)
async def copy_stored_backup(request: Member, queue: Queue, backup: Name, copy: Copy) -> Task:
    """Queue the writing of a backup with the caller's passphrase; the caller then downloads the task's file."""
    request.caller.require("export", request.name)
    if (await request.call(find_backup, request.record, backup)).scheduled:
        raise Refusal("a scheduled backup cannot be fetched", fix="`gondolier backup` writes a file")
    return await queue.submit(request, Order(orders.FETCH_BACKUP, backup, passphrase=sealed(request, copy.passphrase)))


@router.get("/backups")
async def list_server_backups(request: Anybody) -> list[StoredBackup]:
    """The backups of the server itself, newest first."""
    return [_stored(backup) for backup in await request.service.call(list_backups, await _own_files(request))]


@router.post("/backups/{backup}/verification")
async def verify_server_backup(request: Anybody, backup: Name) -> StoredBackup:
    """Decrypt and read a backup of the server; the answer has what is wrong with it."""
    file = await _own_file(request, backup)
    (listed,) = await request.service.call(list_backups, [file])
    return replace(_stored(listed), problem=listed.problem or await verify_own_backup(request.service, backup))


@router.get("/backups/{backup}", response_class=StreamingResponse, responses={200: {"content": BINARY}})
async def download_server_backup(request: Anybody, backup: Name) -> StreamingResponse:
    """A backup of the server, encrypted with the server's passphrase."""
    file = await _own_file(request, backup)
    await request.service.call(request.service.note, request.caller.name, orders.FETCH_BACKUP, "", backup)
    return StreamingResponse(_chunks(file), media_type="application/octet-stream")


async def _own_files(request: CallerRequest) -> list[Location]:
    request.caller.require_administrator("read the server's own backups")
    return await request.service.call(own_backups, request.service.settings, request.service.home)


async def _own_file(request: CallerRequest, name: str) -> Location:
    if (file := next((file for file in await _own_files(request) if file.name == name), None)) is None:
        raise NotFound(f"there is no backup {name}", fix="`gondolier backups server:` lists them")
    return file


def _chunks(file: Location) -> Iterator[bytes]:
    with file.open("rb") as content:
        yield from iter(partial(content.read, _CHUNK), b"")


def _stored(listed: ListedBackup) -> StoredBackup:
    file = backup_file(listed)
    return StoredBackup(file.path.name, file.size, file.format, file.label, file.problem, file.scheduled)
