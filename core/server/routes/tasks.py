"""Tasks and runs: the queue, reports, the history, and the live run."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing
from dataclasses import replace
from typing import Annotated, Literal

from fastapi import APIRouter, Header, Response

from core.api.home.runs import RunRecord
from core.api.team.tasks import ACTIVE, Message, Task
from core.engine.events import DowntimeMeasured, EventsMissed, encode
from core.engine.run_socket import follow
from core.server.access.callers import Caller
from core.server.access.document_views import shown_document
from core.server.access.plan_views import shown_event
from core.server.routes.requests import MaybeNewEnvironment, Member, NamedRequest, Number, Viewer
from core.server.service import Service
from core.server.state.tasks import TaskRecord
from core.server.tasks.endings import cancel
from core.server.tasks.reports import ReportReader, task_directory
from core.server.web.events import EventStream, described, event
from core.support.errors import NotFound

router = APIRouter(tags=["runs"])

_POLL_SECONDS = 0.05

_RESUMING = "The id of the last event that was received; the stream goes on after it."


async def find_task(request: NamedRequest, number: int) -> TaskRecord:
    """A task of the environment, if the caller may view that or owns the task."""
    record = await request.service.call(request.service.state.tasks.get, number)
    if (
        record is None
        or record.task.environment != request.name
        or not await request.call(_may_read, request.caller, record)
    ):
        raise NotFound(
            f"there is no task {number} of environment {request.name}",
            fix=f"`gondolier tasks {request.name}` lists them",
        )
    return record


def _may_read(service: Service, caller: Caller, record: TaskRecord) -> bool:
    return record.task.owner == caller.name or service.reaches(caller, "view", record.task.environment, record.origin)


@router.get("/environments/{environment}/tasks")
async def list_tasks(request: Viewer) -> list[Task]:
    """The newest 200 tasks, newest first."""
    return [record.task for record in await request.service.call(request.service.state.tasks.list, request.record)]


@router.get("/environments/{environment}/tasks/{task}")
async def get_task(request: MaybeNewEnvironment, task: Number) -> Task:
    """A task; it outlives its environment, and its owner may always read it."""
    return (await find_task(request, task)).task


@router.delete("/environments/{environment}/tasks/{task}")
async def cancel_task(request: MaybeNewEnvironment, task: Number) -> Task:
    """Take a task out of the queue, or stop its run: gracefully, and the second time at once."""
    if (await find_task(request, task)).task.owner != request.caller.name:
        request.caller.require("cancel", request.name)
    return await request.call(cancel, task, request.caller.name)


@router.get(
    "/environments/{environment}/tasks/{task}/report",
    **described("`line` with a ReportLine, whose id is the event's, and at last `end` with the Task"),
)
async def follow_task(
    request: MaybeNewEnvironment, task: Number, last_event_id: Annotated[int, Header(ge=0, description=_RESUMING)] = 0
) -> Response:
    """The report of a task from its first line to its end; no line is lost or repeated when it is resumed."""
    await find_task(request, task)
    return EventStream(request.parts.streams, request.caller, request.name, _report(request, task, last_event_id))


async def _report(request: NamedRequest, number: int, after: int) -> AsyncGenerator[bytes]:
    service, reader = request.service, ReportReader(task_directory(request.service, number))
    while True:
        # The task first: once it has ended, its report is complete.
        record, lines = await service.call(lambda: (service.state.tasks.get(number), reader.read()))
        if lines:
            yield b"".join(event("line", line, position) for position, line in lines if position > after)
        elif record is not None and record.task.state in ACTIVE:
            await asyncio.sleep(_POLL_SECONDS)
        else:
            yield event("end", record and record.task)
            return


@router.get("/environments/{environment}/runs/{run}")
async def get_run(request: Viewer, run: Number) -> RunRecord:
    """A run with its document, steps and report."""
    record = await request.backend.runs.record(request.name, run)
    document = await request.service.call(shown_document, request.caller, request.name, record.document)
    return replace(record, document=document or "")


@router.get(
    "/environments/{environment}/live-run",
    **described("`run` with an event of the engine, `costs` with those so far, and at last `end`"),
)
async def follow_live_run(
    request: Viewer,
    last_event_id: Annotated[str, Header(pattern=r"^([0-9]{1,15}-[0-9]{1,15})?$", description=_RESUMING)] = "",
) -> Response:
    """The steps of the live run as they start and end, from its beginning; only `end` if there is none."""
    return EventStream(request.parts.streams, request.caller, request.name, _run_events(request, last_event_id))


async def _run_events(request: NamedRequest, last: str) -> AsyncGenerator[bytes]:
    """An id is the run's number and the event's position in it."""
    latest = await request.service.call(request.service.store.deployments.latest, request.name)
    run, after = map(int, last.split("-")) if last else (latest.number if latest else 0, 0)
    if latest is not None and latest.number == run:
        position = 0
        async with aclosing(follow(request.service.home, request.name)) as events:
            async for happened in events:
                if isinstance(happened, DowntimeMeasured):
                    # It has no position, and so no id.
                    yield event("costs", encode(happened))
                    continue
                position += happened.count if isinstance(happened, EventsMissed) else 1
                if position > after:
                    yield event("run", encode(shown_event(request.caller, request.name, happened)), f"{run}-{position}")
    yield event("end", None)


@router.post("/environments/{environment}/live-run/{control}")
async def control_live_run(request: Member, control: Literal["cancel", "pause", "resume"]) -> Message:
    """Cancel the live run, let it start no further steps, or let it go on."""
    request.caller.require("cancel", request.name)
    runs = request.backend.runs
    await {"cancel": runs.cancel, "pause": runs.pause, "resume": runs.resume}[control](request.name)
    text = f"the run was {'cancelled' if control == 'cancel' else f'{control}d'}"
    await request.service.call(request.service.note, request.caller.name, control, request.name, text)
    return Message(text)
