"""What routes get from a request: its caller, and the environment that the caller may act on."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Annotated, Any, TypeVar

from fastapi import Depends, Header, Path, Request
from fastapi.requests import HTTPConnection

from core.api.home.orders import Order
from core.api.team.tasks import Task
from core.backend import Backend
from core.model.schema.declaration import EnvironmentName
from core.server.access.callers import Caller
from core.server.parts import Parts
from core.server.service import Service
from core.server.tasks import admission
from core.store.environments import EnvironmentRecord

T = TypeVar("T")

Number = Annotated[int, Path(ge=1, le=2**53)]


@dataclass
class CallerRequest:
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
class NamedRequest(CallerRequest):
    """A request about the name of an environment, which need not exist."""

    name: str


@dataclass
class EnvironmentRequest(NamedRequest):
    """A request about an environment that exists."""

    record: EnvironmentRecord


async def _parts(connection: HTTPConnection) -> Parts:
    parts: Parts = connection.app.state.parts
    return parts


async def _caller_request(connection: HTTPConnection) -> CallerRequest:
    return CallerRequest(await _parts(connection), connection.state.caller)


ServerParts = Annotated[Parts, Depends(_parts)]
Anybody = Annotated[CallerRequest, Depends(_caller_request)]
"""Anybody with a token: the gate has let no other request through."""


def _named(action: str) -> Any:
    async def check(request: Anybody, environment: Annotated[EnvironmentName, Path()]) -> NamedRequest:
        if action:
            request.caller.require(action, environment)
        request.service.enter(environment)
        return NamedRequest(request.parts, request.caller, environment)

    return Depends(check)


def _existing(action: str) -> Any:
    async def check(request: Anybody, environment: Annotated[str, Path(max_length=100)]) -> EnvironmentRequest:
        record = await request.service.call(request.service.environment, request.caller, environment)
        if action:
            request.caller.require(action, environment)
        request.service.enter(environment)
        return EnvironmentRequest(request.parts, request.caller, environment, record)

    return Depends(check)


Viewer = Annotated[EnvironmentRequest, _existing("view")]
Planner = Annotated[EnvironmentRequest, _existing("plan")]
Member = Annotated[EnvironmentRequest, _existing("")]
"""Somebody with any permission in the environment; the route, or the admission of its task, checks which."""

Author = Annotated[NamedRequest, _named("plan")]
MaybeNewEnvironment = Annotated[NamedRequest, _named("")]
"""A request by anybody with a token, about an environment that may not exist yet or may no longer exist."""


@dataclass(frozen=True, slots=True)
class Submission:
    """Queues the task of a request, at most once for each idempotency key."""

    key: str | None
    digest: str

    async def repeated(self, request: NamedRequest) -> Task | None:
        """The task that the same request has got before."""
        return await request.call(admission.repeated, self._admission_request(request))

    async def submit(self, request: NamedRequest, order: Order, cool_down: float = 0.0) -> Task:
        submitted = self._admission_request(request, cool_down)
        task = await self.repeated(request) or await admission.submit(request.service, submitted, order)
        request.parts.queue_changed.set()
        return task

    def _admission_request(self, request: NamedRequest, cool_down: float = 0.0) -> admission.Request:
        return admission.Request(request.caller, request.name, self.key, self.digest, cool_down)


_KEY = "A request with the key of an earlier one gets that one's task, instead of a new one."


async def _submission(
    request: Request, idempotency_key: Annotated[str | None, Header(max_length=200, description=_KEY)] = None
) -> Submission:
    content = f"{request.method} {request.url.path}?{request.url.query}\n".encode() + await request.body()
    return Submission(idempotency_key or None, hashlib.sha256(content).hexdigest() if idempotency_key else "")


Queue = Annotated[Submission, Depends(_submission)]
