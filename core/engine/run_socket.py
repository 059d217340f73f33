"""A run's local socket: followers receive its events as lines of JSON, and may pause and cancel it."""

from __future__ import annotations

import asyncio
import hashlib
import logging
import time
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import suppress
from pathlib import Path
from typing import Protocol

import msgspec

from core.engine.bus import Bus, Subscription
from core.engine.events import Event, RequestRefused, RunCancelled, RunPaused, RunResumed, decode, encode
from core.store.home import private_directory
from core.support.decodable import decodable
from core.support.errors import Trouble
from core.support.unix_sockets import socket_address

MAX_LINE_BYTES = 64 * 1024 * 1024
"""Maximum length of a line in bytes; a stage with thousands of steps is one line."""

_MAX_REQUEST_BYTES = 4096
_PLAIN = frozenset("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.")

_log = logging.getLogger(__name__)


class Request(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A request from a follower: one JSON object per line; `pause` is false to resume."""

    cancel: bool = False
    pause: bool | None = None


class Controls(Protocol):
    """What followers can do with a run."""

    def cancel(self, reason: str) -> None: ...

    def pause(self, reason: str) -> None: ...

    def resume(self, reason: str) -> None: ...


def socket_path(home: Path, environment: str) -> Path:
    """The socket of an environment's run; long or unusual names are replaced by their hash."""
    name = environment if set(environment) <= _PLAIN and len(environment) <= 60 else _hash(environment)
    return home / "run" / f"{name}.sock"


def _hash(environment: str) -> str:
    return "~" + hashlib.sha256(environment.encode()).hexdigest()[:16]


class RunSocket:
    """Serves the events of one run. The caller holds the environment's lock, so an existing socket is a leftover."""

    def __init__(self, home: Path, environment: str, bus: Bus, run: Controls) -> None:
        self._path = socket_path(home, environment)
        self._bus = bus
        self._run = run
        self._server: asyncio.Server | None = None
        self._inode = 0
        self._followers: set[asyncio.Task[None]] = set()

    async def open(self) -> None:
        """Start listening.

        Raises:
            Trouble: the socket cannot be created.
        """
        try:
            private_directory(self._path.parent)
            self._path.unlink(missing_ok=True)
            with socket_address(self._path) as address:
                self._server = await asyncio.start_unix_server(self._follower, address, limit=_MAX_REQUEST_BYTES)
            self._path.chmod(0o600)
            self._inode = self._path.stat().st_ino
        except OSError as error:
            raise Trouble(f"cannot create the run's socket: {error}", where=str(self._path)) from error

    def stop_listening(self) -> None:
        """Accept no new followers and remove the socket; existing followers stay connected."""
        if self._server is not None:
            self._server.close()
            self._server = None
            with suppress(FileNotFoundError):
                self._remove_own()

    def _remove_own(self) -> None:
        # Keep the socket of a run that has taken over, which uses the same path.
        if self._path.stat().st_ino == self._inode:
            self._path.unlink()

    async def close(self, timeout: float = 2.0) -> None:
        """Wait at most `timeout` seconds until followers have read all events, then disconnect them."""
        self.stop_listening()
        if self._followers:
            _, slow = await asyncio.wait(self._followers, timeout=timeout)
            for task in slow:
                task.cancel()

    async def _follower(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        events = self._bus.subscribe(replay=True)
        if self._bus.latest_downtime is not None:
            events.put(self._bus.latest_downtime)
        task = asyncio.ensure_future(self._write_all(events, writer))
        self._followers.add(task)
        requests = asyncio.ensure_future(self._requests(reader, events))
        try:
            await asyncio.wait({task})
        finally:
            requests.cancel()
            events.close()
            self._followers.discard(task)
            writer.close()

    async def _requests(self, reader: asyncio.StreamReader, events: Subscription) -> None:
        try:
            while line := await reader.readline():
                self._request(line, events)
        except ValueError:
            _refuse(events, f"the request is longer than {_MAX_REQUEST_BYTES} bytes")
        except ConnectionError:
            _log.debug("a follower disconnected")
        else:
            _log.debug("a follower closed its side of the connection")

    def _request(self, line: bytes, events: Subscription) -> None:
        try:
            request = msgspec.json.decode(line, type=decodable(Request))
        except msgspec.DecodeError as error:
            _refuse(events, f"not a valid request: {error}")
            return
        if request.cancel:
            self._run.cancel("cancelled by a follower")
        elif request.pause is not None:
            (self._run.pause if request.pause else self._run.resume)(
                f"{'paused' if request.pause else 'resumed'} by a follower"
            )

    async def _write_all(self, events: Subscription, writer: asyncio.StreamWriter) -> None:
        """Send events until they end or the follower disconnects."""
        with suppress(ConnectionError):
            async for event in events:
                writer.write(encode(event) + b"\n")
                await writer.drain()


def _refuse(events: Subscription, text: str) -> None:
    events.put(RequestRefused(time=time.time(), text=text))


async def follow(home: Path, environment: str) -> AsyncGenerator[Event, None]:
    """Yield all events of the active run from its beginning; nothing if no run is active.

    Ends without `RunFinished` if the run's process dies.

    Raises:
        Trouble: the socket is not accessible, or sends unknown events.
    """
    connection = await _connect(home, environment)
    if connection is None:
        return
    reader, writer = connection
    try:
        async for line in _lines(reader):
            yield decode(line)
    finally:
        writer.close()


async def _lines(reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    with suppress(ConnectionError):
        while (line := await reader.readline()).endswith(b"\n"):
            yield line


async def request_cancel(home: Path, environment: str) -> bool:
    """Cancel the active run and wait for its confirmation; returns False if no run is active.

    Raises:
        Trouble: the socket is not accessible.
    """
    return await _request(home, environment, Request(cancel=True), RunCancelled)


async def request_pause(home: Path, environment: str, *, pause: bool) -> bool:
    """Pause the active run, or resume it, like `request_cancel`."""
    return await _request(home, environment, Request(pause=pause), RunPaused if pause else RunResumed)


async def _request(home: Path, environment: str, request: Request, confirmation: type[Event]) -> bool:
    connection = await _connect(home, environment)
    if connection is None:
        return False
    reader, writer = connection
    sent_at = time.time()
    try:
        writer.write(msgspec.json.encode(request) + b"\n")
        async for line in _lines(reader):
            event = decode(line)
            # All earlier events are replayed first, including the responses to earlier requests.
            if isinstance(event, confirmation) and (request.cancel or event.time >= sent_at):
                return True
    finally:
        writer.close()
    return False


async def _connect(home: Path, environment: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter] | None:
    path = socket_path(home, environment)
    try:
        with socket_address(path) as address:
            return await asyncio.open_unix_connection(address, limit=MAX_LINE_BYTES)
    except (FileNotFoundError, ConnectionError):
        return None
    except OSError as error:
        raise Trouble(f"cannot connect to the run: {error}", where=str(path)) from error
