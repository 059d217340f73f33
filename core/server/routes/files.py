"""Environments in encrypted files: exports, backups, restores, and moves to and from the server."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass, replace
from typing import Annotated, Literal

from fastapi import APIRouter, Request
from fastapi.responses import FileResponse
from pydantic import Field
from starlette.background import BackgroundTask

from core.api.home import orders
from core.api.home.orders import Order
from core.api.team.errors import InvalidRequest
from core.api.team.tasks import Message, Task
from core.backend.runs.removal import hand_over
from core.cluster.etcd.snapshots import cluster_of
from core.engine.lock import acquire
from core.environment.backups.listing import SUFFIX
from core.environment.backups.scheduled.folder import parse_name
from core.environment.trash.discarding import snapshots_of
from core.model.base import Boolean
from core.server.access.callers import Caller
from core.server.routes.bodies import Acceptance, Body, Passphrase, Secrets, Word
from core.server.routes.requests import (
    Anybody,
    EnvironmentRequest,
    MaybeNewEnvironment,
    Member,
    NamedRequest,
    Number,
    Queue,
)
from core.server.routes.tasks import find_task
from core.server.service import Service
from core.server.state.tasks import TaskRecord
from core.server.tasks import plans, stored_backups
from core.server.tasks.admission import require_permission
from core.server.tasks.documents import store_secrets
from core.server.tasks.execution import PASSPHRASE, restore_point
from core.server.tasks.reports import OUTPUT, task_directory
from core.server.upkeep import UPLOADS
from core.store.export_file import read_header
from core.store.home import private_directory
from core.support.errors import NotFound, Refusal
from core.support.scratch import scratch_directory
from core.support.spelling import name_advice

router = APIRouter(tags=["files"])

UploadId = Annotated[str, Field(pattern=r"^[0-9a-f]{64}$", description="the id that `POST /uploads` has returned")]

BINARY = {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}}


@dataclass(frozen=True, slots=True)
class Uploaded:
    """A file that waits a day for its use; `id` is its SHA-256."""

    id: str


class Export(Body):
    """A file with all keys: an `export`, a `backup` with new snapshots, or the `hand-over` for a move."""

    kind: Literal["export", "backup", "hand-over"]
    passphrase: Passphrase
    component: Word = Field("", description="The only cluster or Docker host of a backup.")
    volumes: Boolean = True


class Import(Body):
    """An uploaded export, with the secrets of its documents; the draft of `author` becomes the caller's."""

    upload: UploadId
    passphrase: Passphrase
    secrets: Secrets = Field(default_factory=dict)
    author: Word = ""


class Restore(Acceptance):
    """A `snapshot` or a backup that the server has, by its name, or else an `upload`."""

    snapshot: Word = ""
    upload: UploadId | None = None
    passphrase: str = Field("", max_length=1000, repr=False)
    volumes: Boolean = True
    roll_back: Boolean = False
    draft: Boolean = Field(False, description="Restore onto the machines of the caller's draft.")
    volume: Word = Field("", description="The only volume to restore; etcd then stays as it is.")
    into: Word = Field("", description='Where that volume goes: "COMPONENT" or "COMPONENT/CLAIM".')


@router.post("/uploads", status_code=201, openapi_extra={"requestBody": {"content": BINARY}})
async def upload_file(request: Anybody, http_request: Request) -> Uploaded:
    """Send an export, a backup or a snapshot."""
    request.caller.require_administrator("bring a file with keys to the server")
    directory, digest = private_directory(request.service.state.directory / UPLOADS), hashlib.sha256()
    with scratch_directory(directory) as scratch:
        with (scratch / "file").open("wb") as file:
            async for chunk in http_request.stream():
                digest.update(chunk)
                await request.service.call(file.write, chunk)
        (scratch / "file").replace(directory / digest.hexdigest())
    return Uploaded(digest.hexdigest())


@router.post("/environments/{environment}/exports", status_code=202)
async def export(request: Member, queue: Queue, export: Export) -> Task:
    """Queue the writing of a file, which its owner then downloads; a hand-over also makes the environment read-only."""
    request.caller.require("export", request.name)
    if export.kind == orders.HAND_OVER and plans.asks_approval(request.service, request.record):
        request.caller.require_administrator("move an environment whose losses need approval")
    order = Order(export.kind, export.component, volumes=export.volumes, passphrase=sealed(request, export.passphrase))
    return await queue.submit(request, order)


@router.get(
    "/environments/{environment}/tasks/{task}/file", response_class=FileResponse, responses={200: {"content": BINARY}}
)
async def download_file(request: Member, task: Number) -> FileResponse:
    """The file that the caller's task has written; it can be downloaded once."""
    request.caller.require("export", request.name)
    record, file = await find_task(request, task), task_directory(request.service, task) / OUTPUT
    if (record.task.owner, record.task.state) != (request.caller.name, "succeeded") or not file.is_file():
        raise NotFound(f"task {task} has no file for you")
    removal = BackgroundTask(file.unlink, missing_ok=True)
    return FileResponse(file, media_type="application/octet-stream", background=removal)


@router.post("/environments/{environment}/tasks/{task}/release")
async def release_environment(request: Member, task: Number) -> Message:
    """Forget an environment whose hand-over another home has imported; its keys go to the trash."""
    request.caller.require("export", request.name)
    entry = await request.call(_release, request.caller, await find_task(request, task))
    return Message(f"the server's trash keeps its keys for 30 days, until `gondolier trash empty {entry}`")


def _release(service: Service, caller: Caller, record: TaskRecord) -> str:
    store, task = service.store.for_caller(caller.name), record.task
    lock = acquire(store, task.environment)
    try:
        latest, origin = store.deployments.latest(task.environment), store.environments.require(task.environment).id
        if (task.action, task.state, task.owner, record.origin) != (orders.HAND_OVER, "succeeded", caller.name, origin):
            raise Refusal(f"task {task.id} is no hand-over of yours", where=task.environment)
        if (latest.number if latest else 0) != record.runs_before:
            raise Refusal("it has had another run since the hand-over", where=task.environment, fix="move it again")
        service.note(caller.name, "move", task.environment, f"environment {task.environment} was moved to another home")
        return hand_over(store, task.environment)
    finally:
        lock.release()


@router.post("/environments/{environment}/import", status_code=202)
async def import_environment(request: MaybeNewEnvironment, queue: Queue, moved: Import) -> Task:
    """Queue the import of an environment, which marks its machines as the server's."""
    request.caller.require_administrator("bring a file with keys to the server")
    if task := await queue.repeated(request):
        return task
    file = _uploaded(request, moved.upload)
    origin = await request.call(_origin, request.name, file)
    await request.call(store_secrets, request.caller, request.name, origin, moved.secrets)
    order = Order(orders.IMPORT, file=file, passphrase=sealed(request, moved.passphrase), author=moved.author)
    return await queue.submit(request, order)


def _origin(service: Service, environment: str, file: str) -> str:
    """The id of the environment in a file. Raises `Refusal` if the server has another one of its name or id."""
    label = read_header(service.home / file).label
    if label is None or label.environment != environment:
        raise Refusal(f"the file is no export of environment {environment} by this version")
    for record in service.store.environments.list():
        if (record.name == environment) != (record.id == label.id):
            fix = f"it can have only one of the two: `gondolier move {record.name} home` takes that one to another home"
            raise Refusal(f"the server has another environment {record.name}", fix=fix)
    return label.id


@router.get("/environments/{environment}/snapshots")
async def list_snapshots(request: Member) -> list[str]:
    """The names of the snapshots of etcd that the server keeps."""
    request.caller.require("restore", request.name)
    return sorted(path.name for path in snapshots_of(request.service.store, request.name).glob("*") if cluster_of(path))


@router.post("/environments/{environment}/restore/consequences")
async def describe_restore(request: Member, restore: Restore) -> list[str]:
    """What a restore would do, in sentences."""
    order = _with_volume(request, restore, await _restoring(request, restore))
    backend = request.service.backend(request.caller.name, order)
    point = await restore_point(request.service, backend, request.name, order, restore.passphrase)
    return await backend.restores.describe_restore(point, restore.accept_losses, roll_back=restore.roll_back)


@router.post("/environments/{environment}/restore", status_code=202)
async def restore_environment(request: Member, queue: Queue, restore: Restore) -> Task:
    """Queue a restore."""
    order = restore.applied_to(_with_volume(request, restore, await _restoring(request, restore)))
    return await queue.submit(request, replace(order, passphrase=sealed(request, restore.passphrase)))


async def _restoring(request: EnvironmentRequest, restore: Restore) -> Order:
    order = await _restoring_from(request, restore)
    if not restore.draft:
        return order
    request.caller.require("deploy", request.name)
    if (
        draft := await request.service.call(request.service.store.drafts.of, request.name, request.caller.name)
    ) is None:
        raise Refusal("you have no draft to restore onto", where=request.name, fix="save the document first")
    return replace(order, document=draft.document, base=draft.base)


async def _restoring_from(request: EnvironmentRequest, restore: Restore) -> Order:
    names = await list_snapshots(request)
    if restore.upload is None and (restore.snapshot.endswith(SUFFIX) or parse_name(restore.snapshot)):
        await request.call(stored_backups.find_backup, request.record, restore.snapshot)
        file = f"{stored_backups.PREFIX}{restore.snapshot}"
        return Order(orders.RESTORE, file=file, volumes=restore.volumes, roll_back=restore.roll_back)
    if restore.upload is None and restore.snapshot not in names:
        raise NotFound(
            f"there is no snapshot {restore.snapshot}", fix=name_advice(restore.snapshot, names[::-1], "the server has")
        )
    file = _uploaded(request, restore.upload) if restore.upload else f"snapshots/{request.name}/{restore.snapshot}"
    order = Order(orders.RESTORE, file=file, volumes=restore.volumes, roll_back=restore.roll_back)
    require_permission(request.caller, request.name, order)
    return order


def _with_volume(request: EnvironmentRequest, restore: Restore, order: Order) -> Order:
    if not (restore.volume or restore.into):
        return order
    if not restore.volume or not order.volumes or order.roll_back or order.document is not None:
        raise InvalidRequest("`into` needs `volume`, which goes with no other option of a restore")
    return replace(order, volume=restore.volume, into=f"{request.name}/{restore.into}".rstrip("/"))


def _uploaded(request: NamedRequest, upload: str) -> str:
    """The path of an upload in the home."""
    if not (file := request.service.state.directory / UPLOADS / upload).is_file():
        raise NotFound("there is no such upload", fix="send the file again")
    return file.relative_to(request.service.home).as_posix()


def sealed(request: NamedRequest, passphrase: str) -> bytes:
    """A passphrase sealed for storage with a task, or no bytes if it is empty."""
    return request.service.state.secrets.seal(passphrase.encode(), PASSPHRASE) if passphrase else b""
