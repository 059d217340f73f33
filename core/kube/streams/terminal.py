"""Interactive terminals in containers, over a WebSocket."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

from core.api.live.debugging import NoShell
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Status, decode_status
from core.kube.streams.containers import container_names, container_of, read_pod
from core.kube.streams.exec import ERROR, STDERR, STDIN, STDOUT, V4, V5, exit_status
from core.support.errors import Unreachable

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse

_RESIZE = 4

NO_PROGRAM = "executable file not found"
"""The part of the kubelet's message with which runc and crun report a missing program."""

_NOT_STARTED = (126, 127)
"""The exit codes with which docker reports a program that is missing or not executable (testcontainers-go, wait)."""

SHELL = ("sh", "-c", "TERM=${TERM:-xterm-256color}; export TERM; command -v bash >/dev/null && exec bash || exec sh")
"""Starts bash, or sh if the container has no bash."""


class PodTerminal:
    """An open terminal; `status` is set when `output` ends.

    A process without a TTY ends its lines with a line feed only, so a carriage return is added.
    """

    def __init__(self, socket: ClientWebSocketResponse, where: str, *, has_tty: bool = True) -> None:
        self.status: int | None = None
        self.is_shell = False
        self._has_input = False
        self._has_tty = has_tty
        self._socket = socket
        self._where = where

    async def output(self) -> AsyncIterator[bytes]:
        """The output of the command, until it ends.

        Raises:
            Unreachable: the connection was lost. NoShell: the container does not have this program.
            Trouble: the command could not be started.
        """
        async for message in self._socket:
            frame = message.data.encode() if isinstance(message.data, str) else message.data
            if not isinstance(frame, bytes) or not frame:
                continue
            if frame[0] == ERROR:
                self.status = self._exit_status(decode_status(frame[1:]))
                return
            if frame[0] in (STDOUT, STDERR) and len(frame) > 1:
                yield frame[1:] if self._has_tty else frame[1:].replace(b"\n", b"\r\n")
        raise Unreachable("the connection to the container was lost", where=self._where)

    def _exit_status(self, result: Status) -> int:
        """The exit status; raises NoShell if the shell was never started."""
        missing = self.is_shell and NO_PROGRAM in result.message
        status = _NOT_STARTED[0] if missing else exit_status(result, self._where)
        if missing or (self.is_shell and status in _NOT_STARTED and not self._has_input):
            raise NoShell("the image of this container has no shell", where=self._where)
        return status

    async def write(self, data: bytes) -> None:
        """Send input to the command; ignored after its end."""
        self._has_input = True
        await self._send(STDIN, data)

    async def resize(self, columns: int, rows: int) -> None:
        """Set the size of the terminal."""
        await self._send(_RESIZE, json.dumps({"Width": columns, "Height": rows}).encode())

    async def _send(self, channel: int, data: bytes) -> None:
        if self._socket.closed:
            return
        try:
            await self._socket.send_bytes(bytes([channel]) + data)
        except (ConnectionError, OSError):
            # The reader of the output gets the error.
            return


@asynccontextmanager
async def open_shell(
    cluster: Cluster, target: Target, command: Sequence[str] = (), *, columns: int = 80, rows: int = 24
) -> AsyncIterator[PodTerminal]:
    """Run a command (by default a shell) in a new terminal of a container; leaving the block closes it.

    Raises:
        Trouble: the command cannot be started.
    """
    query = [("container", await container_of(cluster, target)), *(("command", word) for word in command or SHELL)]
    async with _open_terminal(cluster, target, "exec", query, (columns, rows)) as terminal:
        terminal.is_shell = not command
        yield terminal


@asynccontextmanager
async def open_attached(
    cluster: Cluster, target: Target, *, columns: int = 80, rows: int = 24
) -> AsyncIterator[PodTerminal]:
    """Attach to the terminal or the output of the main process; leaving the block detaches from it.

    Raises:
        Trouble: the container does not exist or is not running.
    """
    pod = await read_pod(cluster, target)
    name = target.container or container_names(pod)[0]
    containers = [*pod["spec"]["containers"], *(pod["spec"].get("ephemeralContainers") or ())]
    chosen: dict[str, Any] = next((container for container in containers if container["name"] == name), {})
    options = [("stdin", "true")] if chosen.get("stdin") else []
    # A TTY is only available if the container was created with one.
    options += [("tty", "true")] if chosen.get("tty") else [("stderr", "true")]
    query = [("container", name), *options]
    async with _open_terminal(cluster, target, "attach", query, (columns, rows), terminal=False) as attached:
        yield attached


@asynccontextmanager
async def _open_terminal(
    cluster: Cluster,
    target: Target,
    part: str,
    query: Sequence[tuple[str, str]],
    size: tuple[int, int],
    *,
    terminal: bool = True,
) -> AsyncIterator[PodTerminal]:
    parameters = [*query, ("stdout", "true")]
    parameters += [("stdin", "true"), ("tty", "true")] if terminal else []
    where = f"{cluster.name}/{target.namespace}/{target.name}"
    async with cluster.socket(paths.pod(target.namespace, target.name, part), parameters, [V5, V4]) as socket:
        pod_terminal = PodTerminal(socket, where, has_tty=("tty", "true") in parameters)
        await pod_terminal.resize(*size)
        yield pod_terminal
