"""Requests and event streams of the REST API, over one pool of connections."""

from __future__ import annotations

import asyncio
import io
import json
import time
from collections.abc import AsyncGenerator, AsyncIterator, Mapping
from contextlib import aclosing, asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar
from urllib.parse import quote

import msgspec

from core.api.access import USER_AGENT
from core.api.team.errors import LoginRequired, NotAllowed, TooMany
from core.api.team.tasks import Message
from core.kube.client.lazy_imports import ensure_aiohttp
from core.remote.login.renewal import is_due, renewed
from core.remote.login.requests import API, connection_error, json_or_none, server_error
from core.remote.login.stored import ServerLogin, read_login
from core.support.backoff import Backoff
from core.support.decodable import decodable
from core.support.errors import NotFound, Trouble, Unreachable
from core.support.http.proxies import proxy_for
from core.support.versions import HEADER, own_version, require_same_minor

if TYPE_CHECKING:
    from aiohttp import ClientResponse, ClientSession, ClientWebSocketResponse

T = TypeVar("T")

RECONNECT_SECONDS = 300.0
"""How long a stream that can be resumed waits for a server that restarts."""

_CONNECT_SECONDS = 5.0
_SILENCE_SECONDS = 45.0
"""Three missed pings of a stream."""
_PING_SECONDS = 40.0
"""Between pings on an idle WebSocket; few load balancers drop one within a minute."""
_ANSWER_SECONDS = 900.0
"""A plan waits for every machine."""


class NotSent(Unreachable):
    """No connection was established, so the server has not received the request."""


@dataclass(frozen=True, slots=True)
class ServerEvent:
    name: str
    content: bytes
    id: str = ""


def path_of(environment: str, *words: object) -> str:
    """The path of an environment, or of something in it. Raises `NotFound` for a name that no path can have."""
    names = [environment, *map(str, words)]
    if unfit := [name for name in names if name in ("", ".", "..") or "/" in name]:
        raise NotFound(
            f"there is no {'environment ' if environment in unfit else ''}{unfit[0] or 'such name'} on the server"
        )
    return "/".join(["/environments", *(quote(name, safe="") for name in names)])


class Client:
    """The connection to the server of a login, which it renews as long as it is open.

    Raises (every method):
        Unreachable: the server does not answer. Otherwise the error that the server has raised.
    """

    def __init__(self, home: Path, login: ServerLogin) -> None:
        self.home, self.server = home, login.server
        self._login = login
        self._session: ClientSession | None = None
        self._renewing: asyncio.Task[None] | None = None

    async def token(self) -> str:
        """The valid token; that of a newer login to the same server takes its place."""
        if (stored := read_login(self.home)) is not None and stored.server == self.server:
            self._login = stored
        if is_due(self._login):
            self._login = await asyncio.to_thread(renewed, self.home, self._login)
        if self._login.refresh_token and self._renewing is None:
            self._renewing = asyncio.create_task(self._keep_renewing())
        return self._login.token

    async def _keep_renewing(self) -> None:
        """For streams and for other programs, which send no further request through here."""
        while True:
            await asyncio.sleep(1)
            # The next request reports why.
            with suppress(Trouble):
                if is_due(self._login) and time.time() < self._login.expires:
                    await self.token()

    async def get(self, path: str, answer: type[T], **query: object) -> T:
        return await self.send("GET", path, answer, query=query)

    async def post(self, path: str, answer: type[T], body: object = None) -> T:
        return await self.send("POST", path, answer, body)

    async def message(self, method: str, path: str, body: object = None) -> str:
        return (await self.send(method, path, Message, body)).message

    async def send(
        self,
        method: str,
        path: str,
        answer: type[T],
        body: object = None,
        *,
        query: Mapping[str, object] | None = None,
        key: str = "",
    ) -> T:
        headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": key} if key else {})
        content = None if body is None else io.BytesIO(msgspec.json.encode(body))
        async with self.request(method, path, headers, query, data=content) as response:
            return self.decode(await response.read(), answer)

    def decode(self, content: bytes, answer: type[T]) -> T:
        try:
            return msgspec.json.decode(content, type=decodable(answer))
        except msgspec.DecodeError as error:
            fix = "check that nothing between you and the server changes it"
            raise Trouble(f"its answer cannot be read: {error}", where=self.server.url, fix=fix) from None

    async def events(self, path: str, last: str = "", **query: object) -> AsyncGenerator[ServerEvent]:
        """The events of a stream after the one with the id `last`, up to `end`."""
        headers = {"Last-Event-ID": last} if last else {}
        async with self.request("GET", path, headers, query, silence=_SILENCE_SECONDS) as response:
            async for event in _parsed(response.content.iter_any()):
                if event.name == "error":
                    raise server_error(self.server, 0, json.loads(event.content))
                yield event
                if event.name == "end":
                    return
        raise Unreachable("the server has closed the stream", where=self.server.url)

    async def resumed_events(self, path: str) -> AsyncGenerator[ServerEvent]:
        """Like `events`, but over any number of connections."""
        last, patience, was_refused = "", Patience(), False
        while True:
            try:
                async with aclosing(self.events(path, last)) as events:
                    async for event in events:
                        last, patience, was_refused = event.id or last, Patience(), False
                        yield event
                return
            except (Unreachable, TooMany) as error:
                await patience.wait(error)
            except (LoginRequired, NotAllowed):
                # The server ends a stream whenever rights change. Retry once: a renewed login or the new role may
                # suffice.
                if was_refused:
                    raise
                was_refused = True

    @asynccontextmanager
    async def request(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        query: Mapping[str, object] | None = None,
        *,
        silence: float = _ANSWER_SECONDS,
        data: Any = None,
    ) -> AsyncIterator[ClientResponse]:
        """A successful answer."""
        async with self._connected(path, headers, query) as (session, url, options):
            from aiohttp import ClientTimeout

            timeout = ClientTimeout(sock_connect=_CONNECT_SECONDS, sock_read=silence)
            async with session.request(
                method, url, data=data, timeout=timeout, allow_redirects=False, **options
            ) as response:
                # The answer of a proxy has no version.
                require_same_minor(client=own_version(), server=response.headers.get(HEADER, own_version()))
                if response.status >= 300:
                    raise server_error(self.server, response.status, json_or_none(await response.read()))
                yield response

    @asynccontextmanager
    async def socket(self, path: str, **query: object) -> AsyncIterator[ClientWebSocketResponse]:
        async with (
            self._connected(path, {}, query) as (session, url, options),
            session.ws_connect(url, heartbeat=_PING_SECONDS, **options) as socket,
        ):
            yield socket

    @asynccontextmanager
    async def _connected(
        self, path: str, headers: Mapping[str, str], query: Mapping[str, object] | None
    ) -> AsyncIterator[tuple[ClientSession, str, dict[str, Any]]]:
        await ensure_aiohttp()
        from aiohttp import ClientConnectorError, ClientError, ClientHttpProxyError, ConnectionTimeoutError

        options = {
            "headers": {
                **headers,
                HEADER: own_version(),
                "User-Agent": USER_AGENT,
                "Authorization": f"Bearer {await self.token()}",
            },
            "params": _parameters(query or {}),
            "server_hostname": self.server.name or None,
            "proxy": proxy_for(self.server.url),
        }
        try:
            yield await self._opened(), f"{self.server.url}{API}{path}", options
        except (ClientError, TimeoutError) as error:
            cause = getattr(error, "certificate_error", None) or getattr(error, "os_error", error)
            if isinstance(error, ClientHttpProxyError):
                # The error's own text contains the proxy's URL with its password.
                cause = f"{error.status} {error.message}"
            trouble = connection_error(self.server, cause)
            if isinstance(trouble, Unreachable) and isinstance(error, ClientConnectorError | ConnectionTimeoutError):
                raise NotSent(trouble.what, where=trouble.where, fix=trouble.fix) from None
            raise trouble from None

    async def _opened(self) -> ClientSession:
        from aiohttp import ClientSession, TCPConnector

        tls = None if self._session else await asyncio.to_thread(self.server.tls)
        if self._session is None:
            self._session = ClientSession(connector=TCPConnector(ssl=tls or True, limit=0, keepalive_timeout=75))
        return self._session

    async def close(self) -> None:
        if self._renewing is not None:
            self._renewing.cancel()
        session, self._session, self._renewing = self._session, None, None
        if session is not None:
            await session.close()


class Patience:
    """Pauses between attempts to reach the server, and gives up `seconds` after the first failure."""

    def __init__(self, seconds: float = RECONNECT_SECONDS) -> None:
        self._seconds, self._backoff = seconds, Backoff(0.1, 2.0)
        self._deadline: float | None = None

    async def wait(self, error: Trouble) -> None:
        self._deadline = self._deadline or time.monotonic() + self._seconds
        if time.monotonic() > self._deadline:
            raise error
        await self._backoff.wait()


def _parameters(query: Mapping[str, object]) -> list[tuple[str, str]]:
    pairs = (
        (name, entry) for name, values in query.items() for entry in (values if isinstance(values, list) else [values])
    )
    return [
        (name, str(entry).lower() if isinstance(entry, bool) else str(entry))
        for name, entry in pairs
        if entry not in (None, "")
    ]


async def _parsed(chunks: AsyncIterator[bytes]) -> AsyncGenerator[ServerEvent]:
    """Reads what this server writes: one line of data for each event, and comments as pings."""
    pending = b""
    async for chunk in chunks:
        *blocks, pending = (pending + chunk).split(b"\n\n")
        for block in blocks:
            fields = {name: text for name, _, text in (line.partition(b": ") for line in block.split(b"\n"))}
            if b"event" in fields:
                yield ServerEvent(fields[b"event"].decode(), fields[b"data"], fields.get(b"id", b"").decode())
