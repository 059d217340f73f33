"""Watches a collection of API objects, over TLS with the machine's certificate."""

from __future__ import annotations

import asyncio
import json
import ssl
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from aiohttp import ClientSession

Object = dict[str, Any]

_WATCH_SECONDS = 300
_FIRST_PAUSE = 0.1
_MAX_PAUSE = 2.0


def client_context(authority: bytes, certificate: bytes, key: bytes) -> ssl.SSLContext:
    """Create a client's TLS settings from PEM texts.

    Raises:
        ssl.SSLError: they are invalid, or do not belong together.
    """
    context = ssl.create_default_context(cadata=authority.decode())
    with tempfile.TemporaryDirectory() as folder:
        # Certificates can be loaded from files only.
        pair = Path(folder) / "pair.pem"
        pair.touch(0o600)
        pair.write_bytes(certificate + b"\n" + key)
        context.load_cert_chain(pair)
    return context


class WatchedCollection:
    """The projected objects of one collection; `changed` is called when they or the connection state change.

    `error` says why the API is unreachable, empty while it is watched; `synced` is set after the first list.
    """

    def __init__(self, path: str, project: Callable[[Object], Any], changed: Callable[[], None]) -> None:
        self.path = path
        self.objects: dict[tuple[str, str], Any] = {}
        self.synced = False
        self.error = "not connected yet"
        self._project = project
        self._changed = changed
        self._version = ""

    async def follow(
        self, session: ClientSession, server: Callable[[], str], tls: Callable[[], ssl.SSLContext]
    ) -> None:
        """List and watch forever; retry after errors. `server` returns the API server's URL, `tls` the context."""
        from aiohttp import ClientError

        pause = _FIRST_PAUSE
        while True:
            try:
                url, context = f"{server()}{self.path}", tls()
                await self._list(session, url, context)
                while True:
                    await self._watch(session, url, context)
                    pause = _FIRST_PAUSE
            except (ClientError, OSError, ValueError, KeyError, TimeoutError) as error:
                self._set_error(str(error) or type(error).__name__)
            await asyncio.sleep(pause)
            pause = min(_MAX_PAUSE, pause * 2)

    async def _list(self, session: ClientSession, url: str, tls: ssl.SSLContext) -> None:
        async with session.get(url, ssl=tls) as response:
            document = json.loads(await response.read())
            if response.status != 200:
                raise ValueError(f"{self.path}: {response.status} {document.get('message', response.reason)}")
        self.objects = {_key(obj): self._project(obj) for obj in document["items"] or ()}
        self._version = document["metadata"]["resourceVersion"]
        self.synced = True
        self._changed()

    async def _watch(self, session: ClientSession, url: str, tls: ssl.SSLContext) -> None:
        query = {"watch": "1", "allowWatchBookmarks": "true", "resourceVersion": self._version}
        query |= {"timeoutSeconds": str(_WATCH_SECONDS)}
        async with session.get(url, params=query, ssl=tls) as response:
            if response.status != 200:
                raise ValueError(f"{self.path}: {response.status} {response.reason}")
            self._set_error("")
            async for line in response.content:
                self._handle_event(json.loads(line))

    def _handle_event(self, event: Object) -> None:
        kind, obj = event["type"], event["object"]
        if kind == "ERROR":
            raise ValueError(f"{self.path}: {obj.get('code')} {obj.get('message', '')}")
        self._version = obj["metadata"]["resourceVersion"]
        if kind == "BOOKMARK":
            return
        before = self.objects.pop(_key(obj), None)
        after = None if kind == "DELETED" else self._project(obj)
        if after is not None:
            self.objects[_key(obj)] = after
        if before != after:
            self._changed()

    def _set_error(self, error: str) -> None:
        if error != self.error:
            self.error = error
            self._changed()


def _key(obj: Object) -> tuple[str, str]:
    return obj["metadata"]["namespace"], obj["metadata"]["name"]
