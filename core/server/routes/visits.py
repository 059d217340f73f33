"""What routes get from a request: its caller, and the environment that the caller may act on."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Annotated, Any, TypeVar

from fastapi import Depends, Header, Path, Request
from fastapi.requests import HTTPConnection

from core.api.team.tasks import Task
from core.backend import Backend
from core.backend.runs.orders import Order
from core.model.schema.declaration import EnvironmentName
from core.server.access.callers import Caller
from core.server.parts import Parts
from core.server.service import Service
from core.server.tasks import admission
from core.store.environments import EnvironmentRecord

T = TypeVar("T")

Number = Annotated[int, Path(ge=1, le=2**53)]


@dataclass
class Visit:
    """A request of a caller."""

    parts: Parts
    caller: Caller

    @property
    def service(self) -> Service:
        return self.parts.service

    @cached_property
    def backend(self) -> Backend:
        return self.service.backend(self.caller.name)

    async def call(self, function: Callable[..., T], *arguments: object) -> T:
        """Call a function that blocks, with the service as its first argument."""
        return await self.service.call(function, self.service, *arguments)


@dataclass
class NamedVisit(Visit):
    """A request about the name of an environment, which need not exist."""

    name: str


@dataclass
class EnvironmentVisit(NamedVisit):
    """A request about an environment that exists."""

    record: EnvironmentRecord


async def _parts(connection: HTTPConnection) -> Parts:
    parts: Parts = connection.app.state.parts
    return parts


async def _visit(connection: HTTPConnection) -> Visit:
    return Visit(await _parts(connection), connection.state.caller)


ServerParts = Annotated[Parts, Depends(_parts)]
Anybody = Annotated[Visit, Depends(_visit)]
"""Anybody with a token: the gate has let no other request through."""


def _named(action: str) -> Any:
    async def check(visit: Anybody, environment: Annotated[EnvironmentName, Path()]) -> NamedVisit:
        if action:
            visit.caller.require(action, environment)
        visit.service.enter(environment)
        return NamedVisit(visit.parts, visit.caller, environment)

    return Depends(check)


def _existing(action: str) -> Any:
    async def check(visit: Anybody, environment: Annotated[str, Path(max_length=100)]) -> EnvironmentVisit:
        record = await visit.service.call(visit.service.environment, visit.caller, environment)
        if action:
            visit.caller.require(action, environment)
        visit.service.enter(environment)
        return EnvironmentVisit(visit.parts, visit.caller, environment, record)

    return Depends(check)


Viewer = Annotated[EnvironmentVisit, _existing("view")]
Planner = Annotated[EnvironmentVisit, _existing("plan")]
Member = Annotated[EnvironmentVisit, _existing("")]
"""Somebody with any permission in the environment; the route, or the admission of its task, checks which."""

Author = Annotated[NamedVisit, _named("plan")]
Stranger = Annotated[NamedVisit, _named("")]
"""The same for an environment that may not exist yet, or any more."""


@dataclass(frozen=True, slots=True)
class Submission:
    """Queues the task of a request, at most once for each idempotency key."""

    key: str | None
    digest: str

    async def repeated(self, visit: NamedVisit) -> Task | None:
        """The task that the same request has got before."""
        return await visit.call(admission.repeated, self._request(visit))

    async def submit(self, visit: NamedVisit, order: Order, cool_down: float = 0.0) -> Task:
        request = self._request(visit, cool_down)
        task = await self.repeated(visit) or await admission.submit(visit.service, request, order)
        visit.parts.queue_changed.set()
        return task

    def _request(self, visit: NamedVisit, cool_down: float = 0.0) -> admission.Request:
        return admission.Request(visit.caller, visit.name, self.key, self.digest, cool_down)


_KEY = "A request with the key of an earlier one gets that one's task, instead of a new one."


async def _submission(
    request: Request, idempotency_key: Annotated[str | None, Header(max_length=200, description=_KEY)] = None
) -> Submission:
    content = f"{request.method} {request.url.path}?{request.url.query}\n".encode() + await request.body()
    return Submission(idempotency_key or None, hashlib.sha256(content).hexdigest() if idempotency_key else "")


Queue = Annotated[Submission, Depends(_submission)]
