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
    LONGEST_LINE,
    READY,
    Answer,
    Request,
    SimulatorStatus,
    control_socket,
    edition,
    simulator_directory,
)
from core.store.home import private_directory, socket_address
from core.support.errors import Refusal, Transient, Trouble
from core.support.startup import module_command

DAEMON_TIMEOUT = 20.0
"""Seconds that a daemon may take to start or to stop."""

_LARGEST_LOG = 1024 * 1024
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
        self._checked = False

    async def ask(self, request: str, answer: type[_T], **given: Any) -> _T:
        """Send a request and return its answer; starts the daemon if necessary.

        Raises:
            Refusal: the request is not valid or not possible.
            Transient: it failed and may succeed later.
            Trouble: the daemon cannot be started.
        """
        if not self._checked:
            await self.start()
        try:
            return await self._request(request, answer, given)
        except _NOT_RUNNING:
            # The daemon has stopped in the meantime: it was unused or killed.
            await self.start()
        try:
            return await self._request(request, answer, given)
        except _NOT_RUNNING as error:
            raise Transient("the daemon stopped during the request", where="the simulator") from error

    async def status(self) -> SimulatorStatus | None:
        """The status of a running daemon, None if none is running. Does not start one."""
        try:
            return await self._request("census", SimulatorStatus, {})
        except _NOT_RUNNING:
            return None

    async def start(self) -> SimulatorStatus:
        """Make sure that a daemon of this edition is running; returns its status."""
        found = await self.status()
        if found is not None and found.edition != edition():
            await self.stop()
            found = None
        found = found or await self._launch_and_wait()
        self._checked = True
        return found

    async def stop(self) -> bool:
        """Stop the daemon and wait until it has exited; returns whether one was running. All state is kept."""
        found = await self.status()
        if found is None:
            return False
        # Another process may have stopped it in the same moment.
        with contextlib.suppress(*_NOT_RUNNING):
            await self._request("stop", type(None), {})
        try:
            async with asyncio.timeout(DAEMON_TIMEOUT):
                while is_held(self._home):
                    await asyncio.sleep(_POLL_INTERVAL)
        except TimeoutError:
            what = f"the simulator's daemon (process {found.process}) did not stop within {DAEMON_TIMEOUT:.0f} s"
            raise Trouble(what, where=str(self._home)) from None
        return True

    async def _request(self, request: str, answer: type[_T], given: dict[str, Any]) -> _T:
        with socket_address(control_socket(self._home)) as address:
            reader, writer = await asyncio.open_unix_connection(address, limit=LONGEST_LINE)
        try:
            writer.write(msgspec.json.encode(Request(request, given)) + b"\n")
            line = await reader.readline()
        finally:
            writer.close()
        if not line.endswith(b"\n"):
            raise ConnectionResetError("the simulator closed the connection")
        return _result(msgspec.json.decode(line, type=Answer), answer)

    async def _launch_and_wait(self) -> SimulatorStatus:
        try:
            async with asyncio.timeout(DAEMON_TIMEOUT):
                await self._launch()
                # Another process may have stopped it since.
                while (found := await self.status()) is None:
                    await self._launch()
                return found
        except TimeoutError:
            raise Trouble("the simulator's daemon does not respond", where=str(log_file(self._home))) from None

    async def _launch(self) -> None:
        private_directory(simulator_directory(self._home))
        if not await asyncio.to_thread(_start_process, self._home, self._idle):
            what = f"the simulator's daemon did not start: {_last_log_line(self._home)}"
            fix = f"if its data is damaged, remove {simulator_directory(self._home)} and abandon its environments"
            raise Trouble(what, where=str(log_file(self._home)), fix=fix)


def log_file(home: Path) -> Path:
    """The log file with the daemon's output."""
    return home / "logs" / "simulator.log"


def _result(answer: Answer, kind: type[_T]) -> _T:
    where = "the simulator"
    if answer.problem == "refused":
        raise Refusal(answer.sentence, where=where)
    if answer.problem == "failed":
        raise Transient(answer.sentence, where=where)
    return msgspec.convert(answer.value, kind)


def _start_process(home: Path, idle: float | None) -> bool:
    """Start a daemon that outlives this process and wait until it accepts requests, or finds another one running."""
    log = log_file(home)
    private_directory(log.parent)
    if log.exists() and log.stat().st_size > _LARGEST_LOG:
        log.unlink()
    ours, theirs = os.pipe()
    try:
        with log.open("ab") as output:
            process = subprocess.Popen(
                [*_command(theirs), *(["--idle", str(idle)] if idle is not None else [])],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
                pass_fds=(theirs,),
                # The daemon outlives this process and must not keep the user's directory busy.
                cwd=Path(core.__file__).parents[1],
                env=os.environ | {"GONDOLIER_HOME": str(home)},
            )
    finally:
        os.close(theirs)
    # Reap the process if it exits before this one.
    threading.Thread(target=process.wait, daemon=True).start()
    with os.fdopen(ours, "rb") as notification:
        return notification.readline() == READY or process.wait() == 0


def _command(ready: int) -> list[str]:
    return module_command("core.simulator", "--ready", str(ready))


def _last_log_line(home: Path) -> str:
    lines = log_file(home).read_text(encoding="utf-8", errors="replace").splitlines()
    return lines[-1] if lines else "its log is empty"
