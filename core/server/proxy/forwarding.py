"""Passes requests and WebSockets on to clusters, each over a connection of its own and at its reader's pace."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from urllib.parse import unquote

from aiohttp import ClientResponse
from starlette.requests import ClientDisconnect, HTTPConnection, Request
from starlette.types import Receive, Scope, Send
from starlette.websockets import WebSocket, WebSocketDisconnect, WebSocketState

from core.api.objects import ClusterRef
from core.api.team.errors import InvalidRequest, NotAllowed, failure_of
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden, decode_status
from core.kube.client.transport import HEARTBEAT
from core.operations.home import NewEntry
from core.operations.journaling import OpenEntry, recording
from core.server.access.callers import Caller
from core.server.proxy.relay import relay
from core.server.proxy.requests import (
    RESPONSE_HEADERS,
    ClusterRequest,
    is_dry_run,
    lists_content,
    parse_request,
    passing,
)
from core.server.proxy.roles import PROXY, group_of, user_of
from core.server.proxy.upstreams import Upstreams
from core.server.service import Service
from core.server.web.answers import CLUSTERS, failure_response
from core.server.web.events import disconnection, finish_body
from core.server.web.streams import Streams, first_of
from core.support.errors import NotFound, Trouble

_PATH = re.compile(rf"{CLUSTERS}([a-z0-9-]+)/([a-z0-9-]*)(/.*)?", re.DOTALL)
_NO_PROXY_RIGHTS = f'User "{PROXY}" cannot impersonate'
_NO_SPDY = "the server passes on WebSockets, but not SPDY"
_POLICY_VIOLATION = 1008


@dataclass(frozen=True, slots=True)
class _Passage:
    """A request that may go to its cluster; `target` is its path and query there."""

    ref: ClusterRef
    cluster: Cluster
    request: ClusterRequest
    target: str
    headers: dict[str, str]
    entry: OpenEntry


class Proxy:
    """The ASGI application behind `/clusters/ENVIRONMENT/CLUSTER/`."""

    def __init__(self, service: Service, streams: Streams, upstreams: Upstreams) -> None:
        self._service, self._streams, self._upstreams = service, streams, upstreams

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "websocket":
            await self._serve_socket(WebSocket(scope, receive, send))
        else:
            with suppress(ClientDisconnect):
                await self._serve_request(Request(scope, receive), _Answer(send))

    @asynccontextmanager
    async def _passage(self, connection: HTTPConnection) -> AsyncIterator[_Passage]:
        """Check a request, and record it in the journal before the cluster gets it."""
        caller, service = connection.state.caller, self._service
        ref, request = _parse(connection)
        query = connection.scope["query_string"].decode("latin-1")
        accept = connection.headers.get("accept", "")
        request = replace(request, lists_content=lists_content(accept, query), is_dry_run=is_dry_run(query))
        target = f"{request.path}?{query}" if query else request.path
        await service.call(service.environment, caller, ref.environment)
        service.enter(ref.environment)
        async with self._streams.guard(caller, ref.environment), self._entry(caller, ref, request, target) as entry:
            headers = passing(connection.headers.items()) | _identity(caller, ref)
            if request.may_change:
                await service.call(service.backend(caller.name).records.require_writable, ref.environment)
            yield _Passage(ref, await self._upstreams.cluster(ref), request, target, headers, entry)

    @asynccontextmanager
    async def _entry(
        self, caller: Caller, ref: ClusterRef, request: ClusterRequest, target: str
    ) -> AsyncIterator[OpenEntry]:
        if not request.action:
            yield OpenEntry()
            return
        new = NewEntry(
            request.action, ref.environment, ref.cluster, request.subject, f"{request.method} {unquote(target)}"[:1000]
        )
        async with recording(self._service.backend(caller.name).journal, new) as entry:
            yield entry

    async def _serve_request(self, request: Request, answer: _Answer) -> None:
        try:
            async with self._passage(request) as passage:
                body = await request.body()
                forwarding = self._forward(request, passage, body, answer)
                # A change goes on without its client, so that the journal gets its result.
                await (first_of(forwarding, disconnection(request.receive)) if request.method == "GET" else forwarding)
        except Trouble as trouble:
            if not answer.has_started:
                await failure_response(failure_of(trouble), CLUSTERS)(request.scope, request.receive, answer.send)
            # Otherwise the connection is closed in mid-answer, from which the client learns that it is incomplete.

    async def _forward(self, request: Request, passage: _Passage, body: bytes, answer: _Answer) -> None:
        for is_last in (False, True):
            async with passage.cluster.forward(request.method, passage.target, passage.headers, body) as response:
                if response.status < 400:
                    await answer.stream(response, f"{CLUSTERS}{passage.ref}")
                    return
                content = await response.read()
            message = decode_status(content).message
            if is_last or response.status != 403 or _NO_PROXY_RIGHTS not in message:
                break
            await self._upstreams.install_roles(passage.ref)
        # kubectl tries SPDY after a refused WebSocket, so the cluster's own refusal must come first.
        if response.status == 400 and "upgrade" in request.headers:
            fix = "use kubectl 1.31 or newer; a tool that speaks only SPDY needs an owner's emergency kubeconfig"
            raise InvalidRequest(_NO_SPDY, fix=fix)
        passage.entry.errors.append(message if message.isprintable() and message else f"HTTP {response.status}")
        await answer.start(response, "")
        await finish_body(answer.send, content)

    async def _serve_socket(self, socket: WebSocket) -> None:
        try:
            async with self._passage(socket) as passage:
                await _forward_socket(socket, passage)
        except Trouble as trouble:
            await refuse_socket(socket, NotAllowed(trouble.what) if isinstance(trouble, Forbidden) else trouble)


class _Answer:
    """The answer to one request, with the listed headers of the cluster's."""

    def __init__(self, send: Send) -> None:
        self.send = send
        self.has_started = False

    async def start(self, response: ClientResponse, prefix: str) -> None:
        headers = [
            (name.lower(), prefix.encode() + text if name.lower() == b"location" and text.startswith(b"/") else text)
            for name, text in response.raw_headers
            if name.lower().decode("latin-1") in RESPONSE_HEADERS
        ]
        self.has_started = True
        await self.send({"type": "http.response.start", "status": response.status, "headers": headers})

    async def stream(self, response: ClientResponse, prefix: str) -> None:
        await self.start(response, prefix)
        async for chunk in response.content.iter_any():
            await self.send({"type": "http.response.body", "body": chunk, "more_body": True})
        await self.send({"type": "http.response.body"})


def _parse(connection: HTTPConnection) -> tuple[ClusterRef, ClusterRequest]:
    match = _PATH.fullmatch(connection.scope["raw_path"].decode("latin-1"))
    if match is None:
        raise NotFound(f"the API of a cluster is below {CLUSTERS}ENVIRONMENT/CLUSTER/")
    return ClusterRef(match[1], match[2]), parse_request(connection.scope.get("method", "GET"), match[3] or "/")


def _identity(caller: Caller, ref: ClusterRef) -> dict[str, str]:
    caller.require("view", ref.environment)
    role = caller.role_in(ref.environment) or "view"
    return {"Impersonate-User": user_of(caller.name), "Impersonate-Group": group_of(role)}


async def _forward_socket(socket: WebSocket, passage: _Passage) -> None:
    # A client that pauses also stops the cluster's answers to pings, which must not end a port-forward.
    may_pause = passage.request.subresource == "portforward"
    protocols, heartbeat = socket.scope["subprotocols"], None if may_pause else HEARTBEAT
    async with passage.cluster.socket(
        passage.target, (), protocols, heartbeat=heartbeat, headers=passage.headers
    ) as upstream:
        await socket.accept(upstream.protocol)
        await relay(socket, upstream, send_pings=may_pause)


async def refuse_socket(socket: WebSocket, trouble: Trouble) -> None:
    """Tell a client why its WebSocket is not opened, or is closed."""
    with suppress(WebSocketDisconnect, TimeoutError):
        async with asyncio.timeout(1):
            if socket.application_state == WebSocketState.CONNECTING:
                await socket.send_denial_response(failure_response(failure_of(trouble), socket.url.path))
            elif socket.application_state == WebSocketState.CONNECTED:
                # A reason has at most 123 bytes (RFC 6455, section 5.5).
                await socket.close(_POLICY_VIOLATION, str(trouble).encode()[:123].decode(errors="ignore"))
