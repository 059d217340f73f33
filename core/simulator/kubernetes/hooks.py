"""The interface from the API server to the kubelets."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol

from core.simulator.kubernetes.unstructured import Object


@dataclass(frozen=True, slots=True)
class LogOptions:
    """The part of a container's log to read: `previous` for the run before the current one, `tail` for the last lines.

    The API server itself applies `limit` (in bytes) and removes timestamps; the kubelet applies the rest.
    """

    follow: bool = False
    previous: bool = False
    since: datetime | None = None
    tail: int | None = None
    limit: int | None = None
    timestamps: bool = False


@dataclass(frozen=True, slots=True)
class Streams:
    """A command's input, as it arrives, and the functions that take its output."""

    stdin: AsyncIterator[bytes]
    stdout: Callable[[bytes], Awaitable[None]]
    stderr: Callable[[bytes], Awaitable[None]]
    tty: bool = False


class Hooks(Protocol):
    """The kubelets of all nodes, as seen by the API server.

    Raises (every method): ApiError, passed on to the client (no such container, waiting to start, node unreachable).
    """

    def logs(self, pod: Object, container: str, options: LogOptions) -> AsyncIterator[bytes]:
        """The log in chunks of whole lines, each with a timestamp, a space, the text and a newline.

        "2026-05-01T12:00:00.123456789Z GET / 200\\n". With `follow` until the container's run ends. The response starts
        after the first chunk or the end, so that an error raised until then becomes the response.
        """
        ...

    async def execute(self, pod: Object, container: str, command: list[str], streams: Streams) -> int:
        """Run a command in a container and return its exit status."""
        ...

    async def attach(self, pod: Object, container: str, streams: Streams) -> int:
        """Connect to the main process of a container from now on, until it ends."""
        ...

    async def connect(self, pod: Object, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect to a port of a pod. Raises OSError if nothing listens."""
        ...


async def stream_output(hooks: Hooks, pod: Object, container: str, streams: Streams) -> int:
    """Stream what a container writes from now on, until it ends."""
    async for piece in hooks.logs(pod, container, LogOptions(follow=True, tail=0)):
        lines = (line.partition(b" ")[2] for line in piece.splitlines(keepends=True))
        await streams.stdout(b"".join(lines))
    return 0
