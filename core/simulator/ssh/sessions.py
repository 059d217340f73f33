"""A session of an SSH connection: a command or an interactive shell."""

from __future__ import annotations

import asyncio
import re
from typing import TYPE_CHECKING

import asyncssh

from core.simulator.shell.calls import Call
from core.simulator.shell.interpreter import run_text
from core.simulator.ssh.interactive import run_shell

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_LONG_COMMAND = re.compile(
    r"""(env LANGUAGE=C sudo -n )?sh -c '(?P<before>[^']*)eval "\$\(head -c (?P<size>[0-9]+)\)"'"""
)

Process = asyncssh.SSHServerProcess[bytes]


async def serve(machine: Machine, process: Process) -> None:
    """Serve a session. As on a real machine, a command continues after its connection is lost."""
    task = machine.spawn(_run(machine, process), process.command or "a shell")
    await asyncio.wait([task])
    if not task.cancelled() and not process.is_closing():
        error = task.exception()
        if error is not None:
            process.stderr.write(f"gondolier simulator: {type(error).__name__}: {error}\n".encode())
        process.exit(1 if error else task.result())


async def _run(machine: Machine, process: Process) -> int:
    stdout, stderr = _Output(process, process.stdout), _Output(process, process.stderr)
    # All commands run as root, whichever user logged in.
    environ = {"HOME": "/root", "USER": "root", "SUDO_USER": str(process.get_extra_info("username"))}
    call = Call(machine, ("sh",), _Input(process), stdout, stderr, environ)
    await _delay(machine)
    if process.command is None:
        return await run_shell(call, process)
    text = await _read_command(call, process.command)
    drop = machine.world.faults.consume("ssh-drop", machine)
    if drop is None:
        return await run_text(call, text)
    stdout.bytes_left = int(drop.number("after_bytes"))
    if not stdout.bytes_left:
        asyncio.get_running_loop().call_later(drop.number("after_ms") / 1000, _drop_connection, process)
    return await run_text(call, text)


async def _read_command(call: Call, line: str) -> str:
    """The command of a session. A long one arrives as input, read by a short command that may do something before."""
    wrapper = _LONG_COMMAND.fullmatch(line)
    if wrapper is None:
        return line
    await run_text(call, wrapper["before"])
    try:
        text = (await call.stdin.readexactly(int(wrapper["size"]))).decode()
    except (asyncio.IncompleteReadError, asyncssh.SignalReceived):
        # The client has given up.
        return ""
    if task := asyncio.current_task():
        task.set_name(text)
    return text


async def _delay(machine: Machine) -> None:
    slow = machine.world.faults.active("slow-machine", machine)
    if slow is not None:
        await asyncio.sleep(slow.number("latency_ms") / 1000 + 0.02 * (slow.number("factor") - 1))


def _drop_connection(process: Process) -> None:
    process.channel.get_connection().abort()


class _Input:
    """Standard input: data from the client. It ends when the connection is lost."""

    def __init__(self, process: Process) -> None:
        self._process = process

    async def read(self, n: int = -1) -> bytes:
        try:
            return await self._process.stdin.read(n)
        except (asyncssh.Error, OSError):
            return b""

    async def readline(self) -> bytes:
        try:
            return await self._process.stdin.readline()
        except (asyncssh.Error, OSError):
            return b""

    async def readexactly(self, n: int) -> bytes:
        """Raises asyncio.IncompleteReadError."""
        try:
            return await self._process.stdin.readexactly(n)
        except (asyncssh.Error, OSError):
            raise asyncio.IncompleteReadError(b"", n) from None


class _Output:
    """An output of a command. Data is discarded after the connection was lost.

    `bytes_left` is the number of bytes after which a fault cuts the connection, 0 for no limit.
    """

    def __init__(self, process: Process, writer: asyncssh.SSHWriter[bytes]) -> None:
        self._process = process
        self._writer = writer
        self.bytes_left = 0

    def write(self, data: bytes) -> None:
        if self._process.is_closing():
            return
        if self.bytes_left and len(data) >= self.bytes_left:
            _drop_connection(self._process)
            return
        self.bytes_left = max(0, self.bytes_left - len(data))
        self._writer.write(data)

    async def drain(self) -> None:
        if self._process.is_closing():
            return
        try:
            await self._writer.drain()
        except (asyncssh.Error, OSError):
            return
