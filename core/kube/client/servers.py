"""The API servers of one cluster: requests go to one that is ready, and to another one when it fails."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable, Mapping
from functools import partial

from core.support.errors import Unreachable
from core.support.racing import staggered_race

Way = Callable[[], Awaitable[str]]
"""Gives the URL of an API server, and opens the way to it if there is none yet."""

Check = Callable[[str], Awaitable[None]]
"""Raises an error if the API server with this URL is not ready."""

_NEXT_SECONDS = 0.5
"""How long one server is waited for before the next one is asked as well."""

_SILENCE_SECONDS = 3
"""After this time without an answer from its machine, a connection is lost."""


def fixed(url: str) -> Way:
    """The way to a server that can be reached directly."""

    async def way() -> str:
        return url

    return way


class Servers:
    """The API servers by name, in the order in which they are asked; at least one."""

    def __init__(self, ways: Mapping[str, Way]) -> None:
        self._ways = ways
        self._chosen = "" if len(ways) > 1 else next(iter(ways))
        self._choosing = asyncio.Lock()

    @property
    def attempts(self) -> int:
        """How often a request is worth sending."""
        return len(self._ways)

    async def choose(self, check: Check) -> tuple[str, str]:
        """The name and URL of the server to use: the same as before, else the first that is ready.

        If none is ready it is the first one, whose answer is then the error.
        """
        async with self._choosing:
            if self._chosen:
                try:
                    return self._chosen, await self._ways[self._chosen]()
                except Unreachable:
                    if len(self._ways) == 1:
                        raise
            self._chosen = await self._first_ready(check)
            return self._chosen, await self._ways[self._chosen]()

    async def urls(self) -> dict[str, str]:
        """The URLs of all servers to which there is a way, by name."""
        found = await asyncio.gather(*(way() for way in self._ways.values()), return_exceptions=True)
        return {name: url for name, url in zip(self._ways, found, strict=True) if isinstance(url, str)}

    def leave(self, name: str) -> None:
        """Choose again before the next request, because this server failed."""
        if self._chosen == name and len(self._ways) > 1:
            self._chosen = ""

    async def _first_ready(self, check: Check) -> str:
        async def ready(name: str) -> str:
            await check(await self._ways[name]())
            return name

        found, place, _ = await staggered_race([partial(ready, name) for name in self._ways], _NEXT_SECONDS)
        return next(iter(self._ways)) if place is None or found is None else found


def attentive_socket(address: tuple[int, int, int, str, tuple[object, ...]]) -> socket.socket:
    """A socket that notices within seconds that the other machine is gone; aiohttp's `SocketFactoryType`.

    Otherwise a watch on a machine without power would stay silent for minutes (tcp(7)).
    """
    family, kind, protocol, *_ = address
    opened = socket.socket(family, kind, protocol)
    opened.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    wanted = {
        "TCP_KEEPIDLE": 1,
        "TCP_KEEPINTVL": 1,
        "TCP_KEEPCNT": _SILENCE_SECONDS - 1,
        "TCP_USER_TIMEOUT": _SILENCE_SECONDS * 1000,
    }
    for name, value in wanted.items():
        # macOS lacks some of them.
        if hasattr(socket, name):
            opened.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
    return opened
