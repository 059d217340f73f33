"""The logs of a Docker host's containers, sorted by time, then followed across restarts and lost connections."""

from __future__ import annotations

import asyncio
import heapq
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field
from itertools import islice
from operator import attrgetter

from core.kube.logs.lines import Cursor, LogItem, LogLine, LogRestarted, parse_stamp
from core.kube.logs.outages import Outages, now
from core.support.backoff import Backoff
from core.support.errors import Refusal, Trouble
from core.workloads.docker.configuration import container_name
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Engine

_QUEUE_SIZE = 1000
"""Lines that are read ahead of the consumer."""

_BATCH = 1000
"""Existing lines that are read or returned before other tasks may run."""

_NEVER_STARTED = "0001-"
"""Start of the `StartedAt` time of containers that were never started: the year 1."""

_FLUSH_SECONDS = 0.05
_BILLION = 10**9


@dataclass(frozen=True, slots=True)
class _Run:
    """One run of a container: a recreated container has another id, a restarted one another start time.

    `ending` describes how it ended, "" while it is running.
    """

    id: str
    started: str
    ending: str = field(default="", compare=False)


@dataclass(slots=True)
class _Log:
    """The position in an application's log, and its current run; `ended` if this run's log was read completely."""

    application: str
    cursor: Cursor
    run: _Run | None = None
    ended: bool = False


async def host_log(
    context: DockerHostContext,
    applications: Sequence[str],
    following: bool,
    *,
    since: int | None = None,
    tail: int | None = None,
) -> AsyncGenerator[Sequence[LogItem], None]:
    """The existing log lines of these applications, sorted by time; with `following`, new lines follow without end.

    `since` is in nanoseconds since the epoch, `tail` is the number of lines for each application.

    Raises:
        Refusal: none of the applications has a container. Unreachable: the host does not answer the first request.
    """
    logs = [_Log(name, Cursor(since, tail=tail is not None)) for name in applications]
    async with context.engine() as engine:
        for log in logs:
            log.run = await _run(engine, context, log.application)
        if not any(log.run for log in logs):
            what = f"no container found for {', '.join(applications) or 'any application'}"
            raise Refusal(what, where=context.host.name, fix="deploy the environment first")
        ordered = heapq.merge(
            *[await _existing_lines(engine, log, log.run, tail) for log in logs if log.run], key=attrgetter("time")
        )
    yield list(islice(ordered, _BATCH))
    while next_lines := list(islice(ordered, _BATCH)):
        await asyncio.sleep(0)
        yield next_lines
    if following:
        async with aclosing(_follow_all(context, logs)) as batches:
            async for batch in batches:
                yield batch


async def _follow_all(context: DockerHostContext, logs: Sequence[_Log]) -> AsyncGenerator[Sequence[LogItem], None]:
    queue: asyncio.Queue[LogItem] = asyncio.Queue(_QUEUE_SIZE)
    outages = Outages()
    tasks = [asyncio.create_task(_Follower(context, log, queue, outages).follow()) for log in logs]
    try:
        while True:
            batch = [await queue.get()]
            await asyncio.sleep(_FLUSH_SECONDS)
            while not queue.empty():
                batch.append(queue.get_nowait())
            yield batch
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class _Follower:
    """Follows one application's log until cancelled, across all its containers."""

    def __init__(self, context: DockerHostContext, log: _Log, queue: asyncio.Queue[LogItem], outages: Outages) -> None:
        self._context = context
        self._log = log
        self._queue = queue
        self._outages = outages

    async def follow(self) -> None:
        """Put every line into the queue once, with notes about restarts and lost connections."""
        backoff = Backoff()
        while True:
            began = now()
            try:
                async with self._context.engine() as engine:
                    await self._follow(engine)
            except Trouble as trouble:
                await self._put(self._outages.lost(self._outage_key, trouble, began))
            await backoff.wait()

    @property
    def _outage_key(self) -> tuple[str, str, str]:
        return "", self._log.application, ""

    async def _follow(self, engine: Engine) -> None:
        log, backoff = self._log, Backoff()
        while True:
            run = await _run(engine, self._context, log.application)
            await self._put(self._outages.resumed(self._outage_key))
            if run is None or (run == log.run and log.ended):
                log.run = run or log.run
                await backoff.wait()
                continue
            if log.run is not None and run != log.run:
                await self._put([_restart_note(log.application, log.run, run)])
            backoff, log.run, log.ended = Backoff(), run, False
            async with aclosing(_lines(engine, log, run, follow=True)) as lines:
                async for line in lines:
                    await self._queue.put(line)
            log.ended = True

    async def _put(self, items: Sequence[LogItem]) -> None:
        for log_item in items:
            await self._queue.put(log_item)


async def _existing_lines(engine: Engine, log: _Log, run: _Run, tail: int | None) -> list[LogLine]:
    """The existing lines of a log, which may be a hundred thousand."""
    existing: list[LogLine] = []
    async with aclosing(_lines(engine, log, run, follow=False, tail=tail)) as lines:
        async for line in lines:
            existing.append(line)
            if len(existing) % _BATCH == 0:
                await asyncio.sleep(0)
    return existing


async def _lines(
    engine: Engine, log: _Log, run: _Run, *, follow: bool, tail: int | None = None
) -> AsyncGenerator[LogLine, None]:
    """The lines of a run that were not returned yet."""
    if log.cursor.begun:
        log.cursor.resume()
    second = None if log.cursor.since is None else parse_stamp(log.cursor.since) // _BILLION
    async with aclosing(engine.lines(run.id, follow=follow, since=second, tail=tail)) as raw_lines:
        async for raw in raw_lines:
            if (parsed_line := log.cursor.take(raw)) is not None:
                yield LogLine(log.application, "", *parsed_line)


async def _run(engine: Engine, context: DockerHostContext, application: str) -> _Run | None:
    """The current run of the application's container, None if it has no container or it was never started."""
    container = await engine.find_container(container_name(application))
    if container is None or not context.owns(container["Config"].get("Labels"), application):
        return None
    state = container["State"]
    if str(state.get("StartedAt", "")).startswith(_NEVER_STARTED):
        return None
    ending = "" if state.get("Status") == "running" else f"exit {state.get('ExitCode', 0)}"
    killed = ", OOMKilled" if ending and state.get("OOMKilled") else ""
    return _Run(str(container["Id"]), str(state.get("StartedAt", "")), ending + killed)


def _restart_note(application: str, old: _Run, new: _Run) -> LogRestarted:
    ending = old.ending if old.id == new.id else "recreated"
    return LogRestarted(application, "", ending, parse_stamp(new.started) if new.started else 0)
