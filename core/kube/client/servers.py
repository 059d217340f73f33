"""The API servers of one cluster: requests go to one that is ready, and to another one when it fails."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable, Mapping
from functools import partial

from core.support.errors import Unreachable
from core.support.racing import staggered_race

Route = Callable[[], Awaitable[str]]
"""Returns the URL of an API server, after opening a tunnel to it if one is needed."""

ReadinessProbe = Callable[[str], Awaitable[None]]
"""Raises an error if the API server with this URL is not ready."""

_STAGGER_SECONDS = 0.5
"""How long to wait for one server before the next one is probed as well."""

_SILENCE_SECONDS = 3
"""After this time without an answer from its machine, a connection is lost."""


def direct_route(url: str) -> Route:
    """The route to a server that can be reached directly."""

    async def route() -> str:
        return url

    return route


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

        If none is ready it is the first one, whose answer is then the error.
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
        if self._current == name and len(self._routes) > 1:
            self._current = ""

    async def _first_ready(self, check: ReadinessProbe) -> str:
        async def ready(name: str) -> str:
            await check(await self._routes[name]())
            return name

        winner, index, _ = await staggered_race([partial(ready, name) for name in self._routes], _STAGGER_SECONDS)
        return next(iter(self._routes)) if index is None or winner is None else winner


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
