"""The API servers of one cluster: requests go to one that is ready, and to another one when it fails."""

from __future__ import annotations

import asyncio
import os
import socket
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Protocol
from urllib.parse import urlsplit

from core.support.errors import Trouble, Unreachable
from core.support.racing import staggered_race
from core.support.shared_requests import SharedRequest

Route = Callable[[], Awaitable[str]]
"""Returns the URL of an API server, after opening a tunnel to it if one is needed."""

ReadinessProbe = Callable[[str], Awaitable[None]]
"""Raises an error if the API server with this URL is not ready."""

_STAGGER_SECONDS = 0.5
"""How long to wait for one server before the next one is probed as well."""

_HEAD_START_SECONDS = 0.25
"""How long a server's own address is tried alone; RFC 8305 recommends this for two ways to one server."""

_CONNECT_SECONDS = 5.0

_SILENCE_SECONDS = 3
"""After this time without an answer from its machine, a connection is lost."""


class NotListening(Unreachable):
    """The machine itself says that its API server does not run, so no other way leads there."""


class Tunnel(Protocol):
    """Opens a tunnel to an API server, and returns its URL; with `verify`, only if a connection gets through."""

    async def __call__(self, *, verify: bool = False) -> str: ...


class DirectOrTunnel:
    """A `Route` that takes the first of the two ways that connects, and keeps it until it fails.

    Nothing is decided while the server is down, so one that starts later is still reached directly.
    """

    def __init__(self, cluster: str, url: str, tunnel: Tunnel) -> None:
        self._cluster, self._url, self._tunnel = cluster, url, tunnel
        self._is_direct: bool | None = None
        self._deciding = SharedRequest(self._decide)

    async def __call__(self) -> str:
        if self._is_direct is None:
            return await self._deciding.answer()
        try:
            return self._url if self._is_direct else await self._tunnel()
        except Trouble:
            self.forget()
            raise

    def forget(self) -> None:
        """Try both ways again before the next request."""
        self._is_direct = None

    async def _decide(self) -> str:
        if self._is_direct is not None:
            return await self()
        attempts = [asyncio.create_task(_connect(self._url))]
        try:
            await asyncio.wait(attempts, timeout=_HEAD_START_SECONDS)
            if not attempts[0].done() or attempts[0].exception():
                attempts.append(asyncio.create_task(self._tunnel(verify=True)))
            url = await self._first_success(attempts)
            self._is_direct = url == self._url
            return url
        finally:
            for attempt in attempts:
                attempt.cancel()
            await asyncio.gather(*attempts, return_exceptions=True)

    async def _first_success(self, attempts: list[asyncio.Task[str]]) -> str:
        troubles = list[Trouble]()
        for attempt in asyncio.as_completed(attempts):
            try:
                return await attempt
            except Trouble as trouble:
                troubles.append(trouble)
                if isinstance(trouble, NotListening):
                    break
        else:
            if _has_proxy(self._url):
                return self._url
        reasons, fix = "; ".join(trouble.what for trouble in troubles), max(trouble.fix for trouble in troubles)
        raise Unreachable(f"the API server does not answer: {reasons}", where=self._cluster, fix=fix)


def _has_proxy(url: str) -> bool:
    """Whether requests take a proxy, which may reach what this computer does not."""
    from core.support.http.proxies import proxy_for

    return proxy_for(url) is not None


async def _connect(url: str) -> str:
    """The URL, once its port has taken a connection."""
    address = urlsplit(url).netloc
    host, _, port = address.rpartition(":")
    try:
        async with asyncio.timeout(_CONNECT_SECONDS):
            _, writer = await asyncio.open_connection(host.strip("[]"), int(port))
    except OSError as error:
        reason = os.strerror(error.errno) if error.errno and error.errno > 0 else str(error) or "Connection timed out"
        raise Unreachable(f"{address}: {reason}") from error
    writer.close()
    return url


class Servers:
    """The API servers by name, in the order in which they are tried; at least one."""

    def __init__(self, routes: Mapping[str, Route]) -> None:
        self._routes = routes
        self._current = "" if len(routes) > 1 else next(iter(routes))
        self._choosing = asyncio.Lock()

    @property
    def attempts(self) -> int:
        """How many times a request may be sent."""
        return len(self._routes)

    async def choose(self, check: ReadinessProbe) -> tuple[str, str]:
        """The name and URL of the server to use: the same as before, else the first that is ready.

        If none is ready it is the first one that has a route, whose answer is then the error.
        """
        async with self._choosing:
            if self._current:
                try:
                    return self._current, await self._routes[self._current]()
                except Unreachable:
                    if len(self._routes) == 1:
                        raise
            self._current = await self._first_ready(check)
            return self._current, await self._routes[self._current]()

    async def urls(self) -> dict[str, str]:
        """The URLs of all servers that have a route, by name."""
        urls = await asyncio.gather(*(route() for route in self._routes.values()), return_exceptions=True)
        return {name: url for name, url in zip(self._routes, urls, strict=True) if isinstance(url, str)}

    def leave(self, name: str) -> None:
        """Choose again before the next request, because this server failed."""
        if isinstance(route := self._routes.get(name), DirectOrTunnel):
            route.forget()
        if self._current == name and len(self._routes) > 1:
            self._current = ""

    async def _first_ready(self, check: ReadinessProbe) -> str:
        reached = set[str]()

        async def ready(name: str) -> str:
            url = await self._routes[name]()
            reached.add(name)
            await check(url)
            return name

        winner, _, errors = await staggered_race([partial(ready, name) for name in self._routes], _STAGGER_SECONDS)
        if not reached and isinstance(errors[0], Trouble):
            raise errors[0]
        return winner or min(self._routes, key=lambda name: name not in reached)


def keepalive_socket(address: tuple[int, int, int, str, tuple[object, ...]]) -> socket.socket:
    """A socket whose keepalives detect a dead peer within seconds; aiohttp's `SocketFactoryType`.

    Otherwise a watch on a machine without power would stay silent for minutes (tcp(7)).
    """
    family, kind, protocol, *_ = address
    sock = socket.socket(family, kind, protocol)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    tcp_options = {
        "TCP_KEEPIDLE": 1,
        "TCP_KEEPINTVL": 1,
        "TCP_KEEPCNT": _SILENCE_SECONDS - 1,
        "TCP_USER_TIMEOUT": _SILENCE_SECONDS * 1000,
    }
    for name, value in tcp_options.items():
        # macOS lacks some of them.
        if hasattr(socket, name):
            sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
    return sock
