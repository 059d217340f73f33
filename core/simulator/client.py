"""Client of a home's simulator; starts the daemon if necessary."""

from __future__ import annotations

import asyncio
import contextlib
import os
import subprocess
import threading
from pathlib import Path
from typing import Any, TypeVar

import msgspec

import core
from core.simulator.lock import is_held
from core.simulator.messages import (
    MAX_LINE_BYTES,
    READY,
    Request,
    Response,
    SimulatorStatus,
    control_socket,
    edition,
    simulator_directory,
)
from core.store.home import private_directory
from core.support.errors import Refusal, Transient, Trouble
from core.support.startup import module_command
from core.support.unix_sockets import socket_address

DAEMON_TIMEOUT = 20.0
"""Seconds that a daemon may take to start or to stop."""

_MAX_LOG_BYTES = 1024 * 1024
_POLL_INTERVAL = 0.02

_NOT_RUNNING = (FileNotFoundError, ConnectionError)
"""Raised if no daemon is listening, or if it stops during a request."""

_T = TypeVar("_T")


class Client:
    """Sends requests to a home's simulator, each over a new connection.

    A daemon that runs other code than this package is restarted first; its state is kept.
    """

    def __init__(self, home: Path, idle: float | None = None) -> None:
        self._home = home
        self._idle = idle
        self._edition_checked = False

    async def request(self, method: str, result_type: type[_T], **arguments: Any) -> _T:
        """Send a request and return its result; starts the daemon if necessary.

        Raises:
            Refusal: the request is not valid or not possible.
            Transient: it failed and may succeed later.
            Trouble: the daemon cannot be started.
        """
        if not self._edition_checked:
            await self.start()
        try:
            return await self._send(method, result_type, arguments)
        except _NOT_RUNNING:
            # The daemon has stopped in the meantime: it was unused or killed.
            await self.start()
        try:
            return await self._send(method, result_type, arguments)
        except _NOT_RUNNING as error:
            raise Transient("the daemon stopped during the request", where="the simulator") from error

    async def status(self) -> SimulatorStatus | None:
        """The status of a running daemon, None if none is running. Does not start one."""
        try:
            return await self._send("census", SimulatorStatus, {})
        except _NOT_RUNNING:
            return None
        except Refusal:
            fix = "stop it with that release, or wait until it has been unused for ten minutes"
            raise Refusal("its daemon belongs to another release", where="the simulator", fix=fix) from None

    async def start(self) -> SimulatorStatus:
        """Make sure that a daemon of this edition is running; returns its status."""
        status = await self.status()
        if status is not None and status.edition != edition():
            await self.stop()
            status = None
        status = status or await self._launch_and_wait()
        self._edition_checked = True
        return status

    async def stop(self) -> bool:
        """Stop the daemon and wait until it has exited; returns whether one was running. All state is kept."""
        status = await self.status()
        if status is None:
            return False
        # Another process may have stopped it in the same moment.
        with contextlib.suppress(*_NOT_RUNNING):
            await self._send("stop", type(None), {})
        try:
            async with asyncio.timeout(DAEMON_TIMEOUT):
                while is_held(self._home):
                    await asyncio.sleep(_POLL_INTERVAL)
        except TimeoutError:
            message = f"the simulator's daemon (process {status.process}) did not stop within {DAEMON_TIMEOUT:.0f} s"
            raise Trouble(message, where=str(self._home)) from None
        return True

    async def _send(self, method: str, result_type: type[_T], arguments: dict[str, Any]) -> _T:
        with socket_address(control_socket(self._home)) as address:
            reader, writer = await asyncio.open_unix_connection(address, limit=MAX_LINE_BYTES)
        try:
            writer.write(msgspec.json.encode(Request(method, arguments)) + b"\n")
            line = await reader.readline()
        finally:
            writer.close()
        if not line.endswith(b"\n"):
            raise ConnectionResetError("the simulator closed the connection")
        return _unwrap(msgspec.json.decode(line, type=Response), result_type)

    async def _launch_and_wait(self) -> SimulatorStatus:
        try:
            async with asyncio.timeout(DAEMON_TIMEOUT):
                await self._launch()
                # Another process may have stopped it since.
                while (status := await self.status()) is None:
                    await self._launch()
                return status
        except TimeoutError:
            raise Trouble("the simulator's daemon does not respond", where=str(log_file(self._home))) from None

    async def _launch(self) -> None:
        private_directory(simulator_directory(self._home))
        if not await asyncio.to_thread(_start_process, self._home, self._idle):
            message = f"the simulator's daemon did not start: {_last_log_line(self._home)}"
            fix = f"if its data is damaged, move {simulator_directory(self._home)} aside and abandon its environments"
            raise Trouble(message, where=str(log_file(self._home)), fix=fix)


def log_file(home: Path) -> Path:
    """The log file with the daemon's output."""
    return home / "logs" / "simulator.log"


def _unwrap(response: Response, result_type: type[_T]) -> _T:
    where = "the simulator"
    if response.problem == "refused":
        raise Refusal(response.message, where=where)
    if response.problem == "failed":
        raise Transient(response.message, where=where)
    return msgspec.convert(response.value, result_type)


def _start_process(home: Path, idle: float | None) -> bool:
    """Start a daemon that outlives this process and wait until it accepts requests, or finds another one running."""
    log = log_file(home)
    private_directory(log.parent)
    if log.exists() and log.stat().st_size > _MAX_LOG_BYTES:
        log.unlink()
    read_end, write_end = os.pipe()
    try:
        with log.open("ab") as output:
            process = subprocess.Popen(
                [*_command(write_end), *(["--idle", str(idle)] if idle is not None else [])],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
                pass_fds=(write_end,),
                # The daemon outlives this process and must not keep the user's directory busy.
                cwd=Path(core.__file__).parents[1],
                env=os.environ | {"GONDOLIER_HOME": str(home)},
            )
    finally:
        os.close(write_end)
    # Reap the process if it exits before this one.
    threading.Thread(target=process.wait, daemon=True).start()
    with os.fdopen(read_end, "rb") as notification:
        return notification.readline() == READY or process.wait() == 0


def _command(ready: int) -> list[str]:
    return module_command("core.simulator", "--ready", str(ready))


def _last_log_line(home: Path) -> str:
    lines = log_file(home).read_text(encoding="utf-8", errors="replace").splitlines()
    return lines[-1] if lines else "its log is empty"
