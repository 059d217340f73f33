"""A persistent SSH connection to a machine, with several channels and automatic reconnection."""

from __future__ import annotations

import asyncio
import contextlib
import shlex
import time
from collections.abc import AsyncGenerator, Iterable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from core.engine.metering import Meter
from core.machines.checksum_cache import ChecksumCache
from core.machines.scripts import script
from core.machines.ssh import login_shell
from core.machines.ssh.access import Access
from core.machines.ssh.errors import (
    CommandNotStarted,
    ConnectionRejected,
    LoginRefused,
    command_error,
    login_refusal,
    shorten_command,
)
from core.machines.ssh.file_operations import (
    FILE_OPERATIONS_SCRIPT,
    encode_files,
    encode_upload,
    file_operation_error,
    placed_programs,
)
from core.machines.ssh.forwards import Forwards
from core.machines.ssh.login_shell import Chunks, prepend_script
from core.machines.ssh.reading import decode_read, read_command
from core.machines.ssh.shared import Shared, UploadQueue
from core.machines.ssh.signs import Signs
from core.machines.state import DesiredState, File
from core.support.backoff import Backoff
from core.support.deadlines import Deadline, Measure, moved, watching
from core.support.errors import Trouble, Unreachable
from core.support.programs import Completed

if TYPE_CHECKING:
    from asyncssh import SSHClientConnection, SSHClientProcess, SSHReader, SSHWriter

    from core.machines.observed import GatheredFacts
    from core.machines.ssh.connections import Connections
    from core.machines.ssh.transport import Process
    from core.support.shared_requests import BatchedRequests

CONNECT_TIMEOUT = 10.0
_PROBE_TIMEOUT = 3.0
_CLOSE_TIMEOUT = 5.0
_CHANNELS = 9
"""Maximum number of parallel sessions; sshd's MaxSessions allows ten by default."""

REFUSAL_PAUSE = 5.0
"""Seconds without a new login attempt after a refused one. OpenSSH 9.8 and later adds five penalty seconds for each
and blocks the source address above fifteen (`PerSourcePenalties` in https://man.openbsd.org/sshd_config).
"""

_FIRST_PAUSE, _MAX_PAUSE = 0.1, 1.0
"""Seconds between two checks whether SSH responds."""

_SESSION_ATTEMPTS = 8
"""Attempts to open a session; together they take more than three seconds."""

_STREAM = script("stream.sh")


class Connection:
    """A connection to one machine. Commands run as root, with `sudo` if another user logs in.

    The next call reconnects after a lost connection. A command that was running at that time raises `Unreachable`;
    the caller must probe whether it took effect. Hold `exclusive` while changing something that several steps share on
    the machine. `fact_requests` collects pending requests for facts, see `core.machines.facts`. `has_run` is true
    once the machine has accepted a command of `run`. `downloads` orders what this computer downloads for it.
    """

    def __init__(self, access: Access, jump: Connection | None = None, pool: Connections | None = None) -> None:
        self.access = access
        self.exclusive = asyncio.Lock()
        self.fact_requests: BatchedRequests[DesiredState | None, GatheredFacts] | None = None
        self.checksums = ChecksumCache()
        self.has_run = False
        self.signs: Signs = Signs(jump.signs if jump else None)
        self.downloads = UploadQueue()
        self._jump = jump
        self._pool = pool
        self._second: Connection | None = None
        self.shared: Shared = pool.shared if pool else Shared()
        self._channels = asyncio.Semaphore(_CHANNELS)
        self._connecting = asyncio.Lock()
        self._link: SSHClientConnection | None = None
        self._forwards = Forwards(self._session, self._translate_errors)
        self._refused: tuple[float, LoginRefused] | None = None

    @property
    def name(self) -> str:
        return self.access.name

    async def run(
        self, command: str, *, stdin: str | bytes | None = None, check: bool = True, timeout: float = 60
    ) -> Completed:
        """Run a command and wait for it. Pass secrets through `stdin`, never in the command.

        Args:
            timeout: seconds without progress; only a large input makes any.

        Raises:
            Trouble: the command failed and `check` is set.
            Unreachable: the connection was lost or the timeout expired.
            Refusal: the machine refuses the login.
        """
        content = stdin.encode() if isinstance(stdin, str) else stdin
        completed = await self.feed(command, [content] if content else [], timeout=timeout)
        if check and completed.status:
            raise command_error(self.name, command, completed)
        self.has_run = True
        return completed

    async def feed(self, command: str, chunks: Chunks, *, timeout: float = 60) -> Completed:
        """Run a command with the chunks as its input, which are read while they are sent; any exit status is returned.

        Raises:
            Unreachable: the connection was lost or the timeout expired.
            Refusal: the machine refuses the login.
        """
        from core.machines.ssh import transport

        try:
            async with (
                Deadline(timeout),
                self._channels,
                self._translate_errors(f"`{shorten_command(command)}`"),
            ):
                script = command.encode()
                return await transport.finish_command(
                    await self._start(script), prepend_script(script, chunks), self._password
                )
        except TimeoutError as error:
            what = f"`{shorten_command(command)}` did not finish within {timeout:.0f} s of its last progress"
            raise Unreachable(what, where=self.name) from error

    async def stream(self, command: str) -> AsyncGenerator[str, None]:
        """Yield a command's output (both streams) line by line; closing the iterator stops the command.

        Raises:
            Trouble: the command failed.
            Unreachable: the connection was lost.
        """
        from core.machines.ssh import transport

        wrapped = f"{_STREAM}\nstream {shlex.quote(command)}".encode()
        async with self._channels, self._translate_errors(f"`{shorten_command(command)}`"):
            process = await self._start(wrapped)
            async with contextlib.aclosing(transport.stream_lines(process, wrapped, self._password)) as lines:
                try:
                    async for line in lines:
                        yield line
                except Trouble as trouble:
                    raise Trouble(f"`{shorten_command(command)}`: {trouble.what}", where=self.name) from None

    async def receive(self, command: str) -> AsyncGenerator[bytes, None]:
        """Yield a command's output in chunks, as they arrive. Raises `Trouble` if it failed, `Unreachable` if lost."""
        from core.machines.ssh import transport

        script = command.encode()
        async with self._channels, self._translate_errors(f"`{shorten_command(command)}`"):
            chunks = transport.stream_chunks(await self._start(script), script, self._password)
            async with contextlib.aclosing(chunks):
                async for chunk in chunks:
                    yield chunk

    @asynccontextmanager
    async def terminal(self, kind: str, columns: int, rows: int) -> AsyncGenerator[SSHClientProcess[bytes], None]:
        """The login shell of the user on a terminal of this kind. Raises `Unreachable` if the connection is lost."""
        from core.machines.ssh import transport

        async with self._channels, self._translate_errors("a shell"):
            process = await transport.open_terminal(await self._session(), kind, columns, rows)
            try:
                yield process
            finally:
                process.close()

    async def put(self, *files: File, timeout: float = 60) -> None:
        """Write files atomically in one round trip (temporary file, checksum, fsync, rename).

        Raises:
            Trouble: a file could not be written; the files before it were written.
            Unreachable: the connection was lost or the timeout expired.
        """
        await self.run_file_operations(encode_files(files), timeout=timeout)

    async def run_file_operations(self, chunks: Iterable[bytes], *, timeout: float = 60) -> str:
        """Run operations from `core.machines.ssh.file_operations` in one round trip and return the script's output.

        Raises:
            Trouble: an operation failed; the operations before it were applied.
            Unreachable: the connection was lost or the timeout expired.
        """
        return self.finish_file_operations(await self.feed(FILE_OPERATIONS_SCRIPT, chunks, timeout=timeout))

    def finish_file_operations(self, completed: Completed) -> str:
        """Keep the checksums that the script has verified, and return its output. Raises `Trouble` if it failed."""
        if completed.status:
            raise file_operation_error(self.name, completed)
        for path, sha256, changed in placed_programs(completed.stdout):
            self.checksums.add(path, sha256, changed)
        return completed.stdout

    async def read(self, path: str) -> bytes | None:
        """A file's content, or None if it does not exist. Raises `Trouble` if it cannot be read."""
        return decode_read(self.name, path, (await self.run(read_command(path))).stdout)

    async def upload(
        self, local: Path, remote: str, mode: int = 0o755, *, sha256: str = "", timeout: float = 600
    ) -> None:
        """Copy a local file atomically when the uplink is free; `sha256` is computed if empty. Raises as `put` does."""
        chunks = await asyncio.to_thread(encode_upload, local, remote, mode, sha256)
        async with self.shared.uplink.turn(size := local.stat().st_size):
            meter = Meter(f"{self.name}: uploading {remote}", size)
            await self.run_file_operations(meter.counting(chunks), timeout=timeout)

    async def peer(self, name: str) -> Connection:
        """The connection to another machine of the run. Raises `Trouble` if there is none."""
        if self._pool is None:
            raise Trouble(f"there is no connection to {name}", where=self.name)
        return await self._pool.get(name)

    def spare(self) -> Connection | None:
        """Another connection beside an open one, which the caller closes; None if this one is not open."""
        return Connection(self.access, self._jump, self._pool) if self._link and not self._link.is_closed() else None

    def for_uploads(self) -> Connection:
        """A second connection, so that commands do not queue behind size_text on a slow line."""
        if self._second is None:
            self._second = Connection(self.access, self._jump and self._jump.for_uploads(), self._pool)
            self._second.checksums = self.checksums
        return self._second

    async def forward_socket(self, remote_path: str) -> Path:
        """A private local socket that is forwarded to a socket on the machine.

        Raises `Unreachable` if that does not respond.
        """
        return await self._forwards.socket(remote_path)

    async def forward_port(self, host: str, port: int) -> int:
        """A loopback port that is forwarded to a port that the machine can reach. Raises as `forward_socket` does."""
        return await self._forwards.port(host, port)

    @asynccontextmanager
    async def tcp(
        self, host: str, port: int, *, timeout: float = 10
    ) -> AsyncGenerator[tuple[SSHReader[bytes], SSHWriter[bytes]], None]:
        """Open a TCP connection from the machine to a port that it can reach, for at most `timeout` seconds.

        Raises:
            Unreachable: the connection was lost or refused, or the timeout expired.
        """
        from core.machines.ssh import transport

        try:
            async with asyncio.timeout(timeout), self._channels, self._translate_errors(f"a request to {host}:{port}"):
                reader, writer = await transport.open_tcp(await self._session(), self.name, host, port)
                try:
                    yield reader, writer
                finally:
                    writer.close()
        except TimeoutError as error:
            raise Unreachable(f"{host}:{port} did not respond within {timeout:.0f} s", where=self.name) from error

    async def log_in(self) -> None:
        """Log in without a command, which a jump host may not allow. Raises as `run` does."""
        await self._session()

    async def wait(self, deadline: float, boot: Measure | None = None) -> None:
        """Wait until SSH responds.

        Args:
            deadline: seconds without progress. A rejected key counts as no response: it may be installed late.
            boot: measures how far the machine has booted.

        Raises:
            WrongHostKey: immediately, regardless of the deadline.
            Unreachable, LoginRefused: the most specific error when the deadline expires.
        """
        last_error: Trouble = Unreachable("no SSH connection was attempted", where=self.name)
        backoff, patience = Backoff(_FIRST_PAUSE, _MAX_PAUSE), Backoff(_PROBE_TIMEOUT, CONNECT_TIMEOUT, 1.1)
        try:
            async with Deadline(deadline), watching(boot) if boot else contextlib.nullcontext():
                while True:
                    try:
                        await self._session(patience.take())
                        return
                    except LoginRefused as trouble:
                        last_error = trouble
                    except Unreachable as trouble:
                        # sshd stops responding after several refused logins: the refusal is the cause.
                        last_error = last_error if isinstance(last_error, LoginRefused) else trouble
                    await backoff.wait()
        except TimeoutError:
            what = f"{last_error.what} (waited {deadline:.0f} s)"
            raise type(last_error)(what, where=last_error.where, fix=last_error.fix) from last_error

    async def close(self, timeout: float = _CLOSE_TIMEOUT) -> None:
        """Close the connection and everything forwarded over it; after `timeout` seconds without waiting for more."""
        if self._second is not None:
            await self._second.close()
        link, self._link = self._link, None
        if link is not None:
            link.close()
            try:
                async with asyncio.timeout(timeout):
                    await link.wait_closed()
            except TimeoutError:
                link.abort()
        self._forwards.remove_sockets()

    async def _start(self, script: bytes) -> Process:
        """Start a command; reconnect if the connection turns out to be lost.

        sshd counts a session for a moment after its command has ended, so a refused session is retried.
        """
        from core.machines.ssh import transport

        self._raise_recent_refusal()
        line = login_shell.login_command(script, root=self.access.user == "root", password=self._password is not None)
        backoff = Backoff()
        for _ in range(_SESSION_ATTEMPTS):
            link = await self._session()
            if process := await transport.start_command(link, line):
                self.signs.hear()
                return process
            if not link.is_closed():
                await backoff.wait()
        raise Unreachable(
            "sshd refused to open another session", where=self.name, fix="check MaxSessions in its sshd_config"
        )

    async def _session(self, connect_timeout: float = CONNECT_TIMEOUT) -> SSHClientConnection:
        async with self._connecting:
            if self._link is None or self._link.is_closed():
                tunnel = await self.signs.after(self._jump._session()) if self._jump else None
                async with self.signs.turn_at(self.shared.handshakes):
                    former, self._link = self._link, await self._dial(tunnel, connect_timeout)
                # Only the first login is progress: a connection may be lost again and again.
                if former is None:
                    moved()
            return self._link

    async def _dial(self, tunnel: SSHClientConnection | None, connect_timeout: float) -> SSHClientConnection:
        """Log in, unless the machine has just refused a login; in that case raise the same error again."""
        from core.machines.ssh import transport

        self._raise_recent_refusal()
        try:
            return await transport.dial(self.access, tunnel, connect_timeout, self.signs.hear)
        except LoginRefused as refused:
            self._refused = time.monotonic(), refused
            raise
        except ConnectionRejected:
            self._raise_recent_refusal(float("inf"))
            raise

    def _raise_recent_refusal(self, pause: float | None = None) -> None:
        """Raise the last refusal again if it is younger than `pause` seconds, by default `REFUSAL_PAUSE`."""
        if self._refused and time.monotonic() < self._refused[0] + (REFUSAL_PAUSE if pause is None else pause):
            refusal = self._refused[1]
            raise LoginRefused(refusal.what, where=refusal.where, fix=refusal.fix)

    @asynccontextmanager
    async def _translate_errors(self, activity: str) -> AsyncGenerator[None, None]:
        """Translate the errors of a lost connection and of a login without a shell; others pass unchanged."""
        from core.machines.ssh import transport
        from core.machines.ssh.login_errors import error_reason

        try:
            yield
        except TimeoutError:
            raise
        except CommandNotStarted as not_started:
            refused = login_refusal(self.name, self.access.user, not_started.output)
            if login_shell.WRONG_PASSWORD in not_started.output.stderr:
                # Some machines lock the user after three wrong passwords (pam_faillock(8)).
                self._refused = time.monotonic(), refused
            raise refused from None
        except transport.CONNECTION_ERRORS as error:
            what = f"the connection was lost during {activity}: {error_reason(error)}"
            raise Unreachable(what, where=self.name) from error

    @property
    def _password(self) -> bytes | None:
        password = None if self.access.user == "root" else self.access.sudo_password
        return None if password is None else password.encode()
