"""Runs commands in containers over a WebSocket.

The WebSocket class of the generated client opens its own connection pool and merges output and errors; this module
keeps the channels separate and uses the connection pool of the cluster.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Status, decode_status
from core.support.errors import Trouble, Unreachable

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse

# The only difference between versions 5 and 4: the client can signal the end of its input.
V5 = "v5.channel.k8s.io"
V4 = "v4.channel.k8s.io"
STDIN, STDOUT, STDERR, ERROR, _CLOSE = 0, 1, 2, 3, 255
_CHUNK = 32 * 1024


@dataclass(frozen=True, slots=True)
class ExecResult:
    """The result of a command: exit status and output."""

    status: int
    stdout: bytes
    stderr: bytes


async def execute(
    cluster: Cluster,
    namespace: str,
    pod: str,
    command: Sequence[str],
    *,
    container: str = "",
    stdin: bytes | None = None,
    timeout: float = 60.0,
) -> ExecResult:
    """Run a command in a container of a pod and wait for its end; `container` is optional if the pod has only one.

    Raises:
        Trouble: it could not be started. Unreachable: the connection was lost, or the command exceeded `timeout`.
    """
    where = f"{cluster.name}/{namespace}/{pod}"
    path, query = paths.pod(namespace, pod, "exec"), _query(command, container, stdin)
    try:
        async with asyncio.timeout(timeout):
            return await _exchange(cluster, where, path, query, stdin)
    except TimeoutError:
        raise Unreachable(f"{command[0]} did not end within {timeout:.0f} s", where=where) from None


async def _exchange(
    cluster: Cluster, where: str, path: str, query: Sequence[tuple[str, str]], stdin: bytes | None
) -> ExecResult:
    channels: dict[int, bytearray] = {STDOUT: bytearray(), STDERR: bytearray(), ERROR: bytearray()}
    async with cluster.socket(path, query, [V5] if stdin is not None else [V5, V4]) as socket:
        # Concurrent with reading: a command may write a lot before it reads its input, or end without reading it.
        sending = asyncio.create_task(_send(socket, stdin))
        try:
            await _receive(socket, channels)
        finally:
            sending.cancel()
            await asyncio.gather(sending, return_exceptions=True)
    if not channels[ERROR]:
        raise Unreachable("the connection to the container was lost before the command ended", where=where)
    status = exit_status(decode_status(bytes(channels[ERROR])), where)
    return ExecResult(status, bytes(channels[STDOUT]), bytes(channels[STDERR]))


async def _receive(socket: ClientWebSocketResponse, channels: dict[int, bytearray]) -> None:
    async for message in socket:
        frame = message.data.encode() if isinstance(message.data, str) else message.data
        if isinstance(frame, bytes) and frame and frame[0] in channels:
            channels[frame[0]] += frame[1:]


async def send_input(socket: ClientWebSocketResponse, pieces: Iterable[bytes]) -> None:
    """Send the input of a command, then signal its end."""
    for piece in pieces:
        await socket.send_bytes(bytes([STDIN]) + piece)
    await socket.send_bytes(bytes([_CLOSE, STDIN]))


async def _send(socket: ClientWebSocketResponse, stdin: bytes | None) -> None:
    if stdin is not None:
        await send_input(socket, (stdin[start : start + _CHUNK] for start in range(0, len(stdin), _CHUNK)))


def exit_status(result: Status, where: str) -> int:
    """The exit status from the final Status of a command.

    Raises:
        Trouble: the command was not started.
    """
    if result.status == "Success":
        return 0
    codes = result.causes("ExitCode")
    if not codes:
        raise Trouble(f"the command could not be started: {result.message}", where=where)
    return int(codes[0])


def _query(command: Sequence[str], container: str, stdin: bytes | None) -> list[tuple[str, str]]:
    query = [("command", word) for word in command]
    query += [("stdout", "true"), ("stderr", "true")]
    query += [("stdin", "true")] if stdin is not None else []
    return query + ([("container", container)] if container else [])
