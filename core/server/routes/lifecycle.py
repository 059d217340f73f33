"""Maintenance, the end of environments, and the trash."""

from __future__ import annotations

from typing import Annotated, Literal

from fastapi import APIRouter, Path
from pydantic import Field

from core.api.home import orders
from core.api.home.orders import Order
from core.api.home.trash import TrashListing
from core.api.team.tasks import Message, Task
from core.model.base import Integer
from core.server.access.callers import Caller
from core.server.routes.bodies import Acceptance, Body, Word
from core.server.routes.requests import Anybody, CallerRequest, Member, Queue
from core.server.service import Service
from core.store.trash import Trash
from core.support.errors import NotFound
from core.support.spelling import did_you_mean

router = APIRouter(tags=["maintenance"])

_Entry = Annotated[str, Path(max_length=200)]


class Retention(Body):
    """How many snapshots and backups are kept, and for how long."""

    keep: Integer = Field(ge=1, le=10_000)
    days: Integer = Field(ge=1, le=10_000)


class Rotation(Body):
    keys: Literal["authorities", "encryption-key"]
    cluster: Word = Field("", description="By default all clusters.")


class Recovery(Acceptance):
    cluster: Word


@router.post("/environments/{environment}/maintenance", status_code=202)
async def maintain(request: Member, queue: Queue, retention: Retention | None = None) -> Task:
    """Queue what the server does each night; it never keeps fewer snapshots and backups than its settings say."""
    settings = request.service.settings
    kept = (max(retention.keep, settings.keep), max(retention.days, settings.days)) if retention else None
    return await queue.submit(request, Order(orders.MAINTAIN, retention=kept))


@router.post("/environments/{environment}/drift-check", status_code=202)
async def check_drift(request: Member, queue: Queue) -> Task:
    """Queue a plan of the deployed document; the task fails if the plan has steps."""
    return await queue.submit(request, Order(orders.CHECK_DRIFT))


@router.post("/environments/{environment}/rotation", status_code=202)
async def rotate(request: Member, queue: Queue, rotation: Rotation) -> Task:
    """Queue the rotation of the authorities, which ends emergency kubeconfigs, or of the encryption key."""
    request.caller.require("rotate", request.name)
    return await queue.submit(request, Order(orders.ROTATE, rotation.cluster, keys=rotation.keys))


@router.post("/environments/{environment}/recovery/consequences")
async def describe_recovery(request: Member, recovery: Recovery) -> list[str]:
    """What a recovery would do, in sentences."""
    request.caller.require("restore", request.name)
    return await request.backend.restores.describe_recovery(request.name, recovery.cluster, recovery.accept_losses)


@router.post("/environments/{environment}/recovery", status_code=202)
async def recover(request: Member, queue: Queue, recovery: Recovery) -> Task:
    """Queue the restart of an etcd that has lost its quorum."""
    return await queue.submit(request, recovery.applied_to(Order(orders.RECOVER, recovery.cluster)))


@router.get("/environments/{environment}/consequences/{action}")
async def describe_removal(request: Member, action: Literal["destroy", "abandon"]) -> list[str]:
    """What the environment has, for a question before it is removed; refused as the action would be."""
    request.caller.require(action, request.name)
    return list(await request.backend.runs.removal(request.name, action))


@router.post("/environments/{environment}/destruction", status_code=202)
async def destroy(request: Member, queue: Queue) -> Task:
    """Queue the removal of the environment with its machines and all data on them."""
    return await queue.submit(request, Order(orders.DESTROY))


@router.post("/environments/{environment}/abandonment")
async def abandon(request: Member) -> Message:
    """Forget the environment, and leave its machines running."""
    request.caller.require("abandon", request.name)
    return Message(await request.backend.runs.abandon(request.name))


@router.get("/trash")
async def list_trash(request: Anybody) -> list[TrashListing]:
    """What the caller's own environments and their clusters have left behind, newest first."""
    listed = await request.backend.trash.entries()
    own = await request.call(_own_entries, request.caller)
    return [entry for entry in listed if entry.id in own]


def _own_entries(service: Service, caller: Caller) -> set[str]:
    entries = Trash(service.home).entries()
    return {entry.id for entry in entries if service.reaches(caller, "restore", entry.environment, entry.origin)}


@router.post("/trash/{entry}/restore")
async def restore_from_trash(request: Anybody, entry: _Entry) -> Message:
    """Bring an entry back, with its secrets."""
    await _require_entry(request, entry)
    return Message(await request.backend.trash.restore(entry))


@router.delete("/trash/{entry}")
async def delete_from_trash(request: Anybody, entry: _Entry) -> Message:
    """Delete an entry for good."""
    await _require_entry(request, entry)
    return Message(await request.backend.trash.empty([entry]))


async def _require_entry(request: CallerRequest, name: str) -> None:
    entries = {entry.id: entry for entry in await list_trash(request)}
    if name not in entries:
        raise NotFound(
            f"the trash has no entry {name}", fix=did_you_mean(name, entries, "`gondolier trash` lists them")
        )
    request.service.enter(entries[name].environment)
