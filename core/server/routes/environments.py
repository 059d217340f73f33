"""Environments: their status, endpoints and journal, and read-only mode."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from contextlib import aclosing
from dataclasses import dataclass, replace
from typing import Annotated

from fastapi import APIRouter, Query, Response

from core.api.access import Identity
from core.api.home.versions import ClusterVersions
from core.api.operations import JournalEntry, JournalQuery, Result
from core.api.status import EnvironmentStatus
from core.api.team.tasks import Message
from core.backend.guards import READ_ONLY, read_guardrails
from core.model.base import Boolean
from core.model.schema.guardrails import Guardrails
from core.server.access.callers import Caller
from core.server.metrics import Metrics
from core.server.routes.bodies import Body
from core.server.routes.requests import Anybody, Member, Viewer
from core.server.service import Service
from core.server.web.events import EventStream, described, event

router = APIRouter(tags=["environments"])
monitoring = APIRouter(tags=["server"])

_Text = Annotated[str, Query(max_length=1000)]


@dataclass(frozen=True, slots=True)
class Overview:
    """The environments that the caller may view, those that are read-only, the guardrails, and the caller's roles."""

    environments: tuple[str, ...]
    read_only: tuple[str, ...]
    guardrails: Guardrails
    identity: Identity


class ReadOnly(Body):
    on: Boolean


@router.get("/overview")
async def get_overview(request: Anybody) -> Overview:
    """The names of the environments, with what guards them; this is much quicker than their list."""
    return await request.call(_overview, request.caller)


def _overview(service: Service, caller: Caller) -> Overview:
    names = tuple(service.visible(caller))
    read_only = tuple(name for name in names if service.store.values.get(name, "", READ_ONLY))
    return Overview(names, read_only, read_guardrails(), caller.identity)


@router.get("/environments")
async def list_environments(request: Anybody) -> list[EnvironmentStatus]:
    """The environments that the caller may view, from the database, with the health that the server last saw."""
    return [request.parts.statuses.with_health(status) for status in await request.call(_statuses, request.caller)]


def _statuses(service: Service, caller: Caller) -> list[EnvironmentStatus]:
    records = service.backend(caller.name).records
    return [records.status(record) for record in service.store.environments.list() if caller.may("view", record.name)]


@router.get("/statuses", **described("`status` with an EnvironmentStatus"))
async def follow_statuses(request: Anybody) -> Response:
    """The live status of each environment that the caller may view, and a new one after each change."""

    async def events() -> AsyncGenerator[bytes]:
        async with aclosing(request.parts.statuses.follow(request.caller)) as statuses:
            async for status in statuses:
                yield event("status", status)

    return EventStream(request.parts.streams, request.caller, None, events())


@router.post("/statuses/refresh")
async def refresh_statuses(request: Anybody) -> Message:
    """Ask the machines again now, for all that follow the statuses."""
    request.parts.statuses.refresh()
    return Message("the statuses are read again")


@router.get("/environments/{environment}")
async def get_environment(request: Viewer) -> EnvironmentStatus:
    """An environment from the database, with the health that the server last saw."""
    return request.parts.statuses.with_health(await request.backend.environments.get(request.name))


@router.get("/environments/{environment}/status")
async def get_status(request: Viewer) -> EnvironmentStatus:
    """An environment with live facts from its machines and clusters."""
    return await request.backend.environments.status(request.name)


@router.get("/environments/{environment}/records")
async def get_recorded_machines(request: Viewer) -> EnvironmentStatus:
    """Its state and its recorded machines alone, which is all that the check before a live action needs."""
    return await request.backend.guards.status(request.name)


@router.put("/environments/{environment}/read-only")
async def set_read_only(request: Member, switch: ReadOnly) -> Message:
    """Make it read-only for tasks and for the proxy, or writable again."""
    request.caller.require("read-only", request.name)
    await request.backend.guards.set_read_only(request.name, switch.on)
    return Message(f"environment {request.name} is {'read-only' if switch.on else 'writable'}")


@router.get("/journal")
async def find_journal_entries(
    request: Anybody,
    *,
    environment: _Text = "",
    cluster: _Text = "",
    action: _Text = "",
    result: Result | None = None,
    text: _Text = "",
    since: Annotated[float | None, Query(allow_inf_nan=False)] = None,
    most: Annotated[int, Query(ge=0, le=10_000)] = 1000,
) -> list[JournalEntry]:
    """Who did what in the environments that the caller may view, newest first; an administrator sees logins, too."""
    query = JournalQuery(environment, cluster, action, result, text, since, most)
    if request.caller.identity.administrator:
        return list(await request.backend.journal.find(query))
    places = await request.call(_journals, request.caller, environment)
    entries = [
        entry
        for place, origins in places.items()
        for entry in await request.backend.journal.find(replace(query, environment=place), origins)
    ]
    return sorted(entries, key=lambda entry: -entry.id)[:most]


def _journals(service: Service, caller: Caller, environment: str) -> dict[str, set[str]]:
    """For each environment name that the caller may view, the ids of the environments whose journal it may read."""
    places = [environment] if environment else service.store.operations.environments()
    return {place: service.origins(caller, place) for place in places if caller.may("view", place)}


@router.get("/versions")
async def list_cluster_versions(request: Anybody) -> list[ClusterVersions]:
    """What each cluster has installed, and what its next deployment would install."""
    known = await request.backend.versions.known()
    return [cluster for cluster in known.clusters if request.caller.may("view", cluster.environment)]


@monitoring.get("/metrics", response_class=Response, responses={200: {"content": {"text/plain": {}}}})
async def get_metrics(request: Anybody) -> Response:
    """Metrics for Prometheus, of the server and of the environments that the caller may view."""
    parts = request.parts
    metrics = Metrics(
        request.service, request.caller, len(parts.streams), parts.backups.written, parts.statuses.latest()
    )
    return Response(await request.service.call(metrics.text), media_type="text/plain; version=0.0.4")
