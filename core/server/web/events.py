"""Server-sent events (html.spec.whatwg.org, section 9.2); the last one of a stream is `end` or `error`."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing, suppress
from typing import Any

import msgspec
from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from core.api.team.errors import failure_of
from core.server.access.callers import Caller
from core.server.web.streams import Streams, first_of
from core.support.errors import Trouble

PING_SECONDS = 15
"""Keeps proxies from closing an idle stream, and lets clients notice a dead server."""


def event(name: str, content: object, number: object = None) -> bytes:
    """An event whose data is one line of JSON; `bytes` are JSON already."""
    line = content if isinstance(content, bytes) else msgspec.json.encode(content)
    identity = "" if number is None else f"id: {number}\n"
    return f"{identity}event: {name}\ndata: ".encode() + line + b"\n\n"


def described(events: str) -> dict[str, Any]:
    """The arguments with which a route describes its stream."""
    text = f"Server-sent events with JSON as their data: {events}. An event `error` has a Failure, and is the last."
    fields = {name: {"type": "string"} for name in ("event", "id", "data")}
    content = {"text/event-stream": {"schema": {"type": "object", "properties": fields}}}
    return {"response_class": Response, "responses": {200: {"description": text, "content": content}}}


class EventStream(Response):
    """Sends events as fast as the client reads them; a slow one only holds up its own generator.

    It is not FastAPI's, which could not be interrupted while it waits for a client that has stopped reading.
    """

    def __init__(
        self, streams: Streams, caller: Caller, environment: str | None, events: AsyncGenerator[bytes]
    ) -> None:
        super().__init__()
        self._guard, self._events = streams.guard(caller, environment), events

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        headers = [
            (b"content-type", b"text/event-stream"),
            (b"cache-control", b"no-store"),
            (b"x-accel-buffering", b"no"),
        ]
        last, has_started = b"", False
        try:
            async with self._guard, aclosing(self._events):
                await send({"type": "http.response.start", "status": 200, "headers": headers})
                has_started = True
                await first_of(self._pump(send), _ping(send), disconnection(receive))
        except Trouble as trouble:
            if not has_started:
                raise
            last = event("error", failure_of(trouble))
        await finish_body(send, last)

    async def _pump(self, send: Send) -> None:
        async for encoded in self._events:
            await send({"type": "http.response.body", "body": encoded, "more_body": True})


async def _ping(send: Send) -> None:
    while True:
        await asyncio.sleep(PING_SECONDS)
        await send({"type": "http.response.body", "body": b": ping\n\n", "more_body": True})


async def disconnection(receive: Receive) -> None:
    """Returns when the client has left."""
    while (await receive())["type"] != "http.disconnect":
        pass


async def finish_body(send: Send, last: bytes = b"") -> None:
    """End an answer; if the client does not read, uvicorn closes its connection instead."""
    with suppress(TimeoutError):
        async with asyncio.timeout(1):
            await send({"type": "http.response.body", "body": last})
