"""Submits tasks, follows them, and cancels the one that a command is waiting for."""

from __future__ import annotations

import asyncio
import uuid
from collections.abc import AsyncGenerator, Iterator
from contextlib import aclosing, contextmanager, suppress
from typing import cast

from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.api.status import ReportLine
from core.api.team.errors import LoginRequired, NotAllowed, TooMany, error_of
from core.api.team.tasks import ACTIVE, Task
from core.engine.step import Level, Report
from core.model.problem import DocumentError
from core.remote.client import Client, NotSent, Patience, path_of
from core.remote.login.requests import Untrusted
from core.remote.report import TaskReport
from core.store.buckets.path import Location, new_file
from core.support.errors import NotFound, Refusal, Trouble, Unreachable

_SUBMIT_SECONDS = 10.0
"""How long a request is repeated whose answer may have been lost."""

_BEFORE_THE_KEY = (Unreachable, Untrusted, LoginRequired, NotAllowed, TooMany, NotFound)
"""The errors that a repeated request can meet before the server looks for the task of its idempotency key."""


class Tasks:
    """The tasks of one backend."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self._awaited: Task | None = None

    async def submit(self, path: str, body: object = None, method: str = "POST") -> Task:
        """The idempotency key makes it safe to ask again."""
        key, patience = str(uuid.uuid4()), Patience(_SUBMIT_SECONDS)
        may_have_arrived = False
        try:
            while True:
                try:
                    return await self._client.send(method, path, Task, body, key=key)
                except Unreachable as error:
                    may_have_arrived = may_have_arrived or not isinstance(error, NotSent)
                    await patience.wait(error)
        except _BEFORE_THE_KEY as error:
            if not may_have_arrived:
                raise
            fix = "the server may have queued the task: look at `gondolier tasks ENVIRONMENT` before you repeat this"
            raise Trouble(error.what, where=error.where, fix=fix) from None

    async def run(self, path: str, body: object, printer: Printer) -> Outcome:
        """Submit a task and print its report; raises the error that it ends with, as a local run does."""
        return await self.wait_for(await self.submit(path, body), printer)

    async def wait_for(self, task: Task, printer: Printer) -> Outcome:
        self._awaited = task
        try:
            if ahead := await self._ahead_of(task):
                waiting = ", ".join(f"{other.action} by {other.owner}" for other in ahead)
                printer.line("", "", "info", f"task {task.id} waits for {waiting}")
            return await self.follow(task.environment, task.id, printer)
        except asyncio.CancelledError:
            printer.line("", "", "warning", _going_on(task.environment, task.id))
            raise
        finally:
            self._awaited = None

    async def start(self, path: str, body: object = None, method: str = "POST") -> None:
        """Submit a task, and return once its run has begun or it has to wait for another; raises its refusal."""
        task = await self.submit(path, body, method)
        if not await self._ahead_of(task):
            async with aclosing(self.report(task.environment, task.id)) as report:
                if isinstance(first := await anext(report), Task) and first.run is None:
                    raise error_of(first.failure) if first.failure else Refusal(first.message, where=task.environment)

    async def follow(self, environment: str, number: int, printer: Printer) -> Outcome:
        printed = TaskReport(self._client, environment, printer)
        async with aclosing(self.report(environment, number)) as report:
            async for line in report:
                if isinstance(line, Task):
                    return outcome_of(line)
                await printed.add(line)
        raise AssertionError("a report ends with its task")

    async def report(self, environment: str, number: int) -> AsyncGenerator[ReportLine | Task]:
        try:
            async with aclosing(self._client.resumed_events(path_of(environment, "tasks", number, "report"))) as events:
                async for event in events:
                    decode = self._client.decode
                    yield decode(event.content, Task) if event.name == "end" else decode(event.content, ReportLine)
        except Trouble as error:
            # Never raise a `Refusal` here, which would claim that nothing was changed.
            what = f"the report of task {number} broke off: {error.what}"
            raise Trouble(what, where=error.where, fix=_going_on(environment, number)) from None

    async def _ahead_of(self, task: Task) -> list[Task]:
        """Only a courtesy: a token for one action may not see the queue."""
        with suppress(Trouble):
            tasks = await self._client.get(path_of(task.environment, "tasks"), list[Task])
            return [other for other in reversed(tasks) if other.state in ACTIVE and other.id < task.id]
        return []

    async def cancel(self) -> bool:
        """Cancel the task that is being waited for; False if there is none, or if the server cannot be told."""
        if (task := self._awaited) is None:
            return False
        try:
            await self._client.send("DELETE", path_of(task.environment, "tasks", task.id), Task)
        except Trouble:
            return False
        return True

    async def download(self, path: str, body: object, file: Location, printer: Printer) -> Task:
        """Run a task that writes a file, and save that."""
        task = await self.submit(path, body)
        if not (outcome := await self.wait_for(task, printer)).good:
            raise Trouble(outcome.message, where=task.environment)
        with after_a_change(f"task {task.id} has succeeded, but its file was not fetched"):
            await self.save(path_of(task.environment, "tasks", task.id, "file"), file)
        return task

    async def save(self, path: str, file: Location) -> None:
        """Download what the server has at a path."""
        async with self._client.request("GET", path, {}) as response:
            with new_file(file.absolute()) as target:
                async for chunk in response.content.iter_any():
                    await asyncio.to_thread(target.write, chunk)

    async def upload(self, file: Location) -> str:
        """Send a file; returns its id."""
        with file.open("rb") as content:
            async with self._client.request(
                "POST", "/uploads", {"Content-Type": "application/octet-stream"}, data=content
            ) as response:
                return self._client.decode(await response.read(), dict[str, str])["id"]


def _going_on(environment: str, number: int) -> str:
    return f"the task goes on, so do not repeat the command; `gondolier tasks {environment} {number}` follows it"


@contextmanager
def after_a_change(done: str) -> Iterator[None]:
    """Turn any `Trouble` in the block into a plain failure, since a refusal would claim that nothing was changed."""
    try:
        yield
    except Trouble as error:
        raise Trouble(f"{done}: {error.what}", where=error.where, fix=error.fix) from None


def outcome_of(task: Task) -> Outcome:
    """The outcome of a finished task. Raises the task's error, as a refusal only if the task has changed nothing."""
    if task.failure is not None:
        error = error_of(task.failure)
        if task.state != "refused" and isinstance(error, Refusal | NotFound | DocumentError):
            raise Trouble(task.failure.message)
        raise error
    return Outcome("failed" if task.state == "interrupted" else task.state, task.message, task.simulated, task.costs)


class Reporting:
    """A `Printer` for a call that has only a `Report`."""

    def __init__(self, report: Report = lambda text, level="info": None) -> None:
        self._report = report

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        self._report(text, cast("Level", level))

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        """The call returns its message."""
