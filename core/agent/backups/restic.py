"""Runs restic on one repository, on machines and on the operator's computer. Secrets go to it only as variables."""

from __future__ import annotations

import io
import json
import os
import subprocess
import tarfile
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from typing import IO, Any

from core.agent.backups.parts import Part, SavedVolume, decode_snapshot
from core.agent.backups.settings import Repository
from core.agent.common.records import JSON
from core.agent.volumes.listing import CHUNK, archive_of

NO_REPOSITORY, LOCKED, WRONG_PASSWORD, UNREADABLE_FILES = 10, 11, 12, 3
"""restic's exit codes (its manual, "Scripting")."""

_INHERITED = ("path", "home", "tmpdir", "http_proxy", "https_proxy", "no_proxy", "ssl_cert_file", "ssl_cert_dir")
_OPTIONS = ("--json", "--stuck-request-timeout=1m", "--option=s3.retries=1")
_TUNING = {"GOMAXPROCS": str(min(os.cpu_count() or 1, 4)), "GOMEMLIMIT": "400MiB", "RESTIC_PROGRESS_FPS": "1"}
"""restic's buffers grow with the number of processors."""


class ResticError(OSError):
    """restic has failed, or was ended because the store is away; the text has no secret."""

    def __init__(self, message: str, code: int = 1) -> None:
        super().__init__(message)
        self.code = code


class Restic:
    """Without a `cache` folder, nothing is kept on this computer. Every method raises `ResticError`."""

    patience = 30.0
    """Seconds for which requests to the store may fail; restic itself would go on for 15 minutes with each."""

    def __init__(self, repository: Repository, program: str = "restic", cache: str | None = None) -> None:
        self.repository, self._program, self._cache = repository, program, cache

    def parts(self) -> list[Part]:
        """The complete parts, the oldest first; none if there is no repository yet."""
        return [part for part, is_complete in self.snapshots() if is_complete]

    def snapshots(self) -> list[tuple[Part, bool]]:
        """All parts, and whether each is complete."""
        try:
            snapshots = json.loads(self.run("snapshots", "--no-lock"))
        except ResticError as error:
            if error.code == NO_REPOSITORY:
                return []
            raise
        return sorted(filter(None, map(decode_snapshot, snapshots)), key=lambda pair: (pair[0].time, pair[0].read))

    def open_file(self, part: Part, path: str) -> closing[IO[bytes]]:
        """A file of a part. A read raises `ResticError` instead of ending early."""
        return _stream(self._output("dump", "--no-lock", part.id, path))

    def open_archive(self, part: Part, volume: SavedVolume) -> closing[IO[bytes]]:
        """A volume as a tar archive with `./` at its root. A read raises `ResticError` instead of ending early."""
        return _stream(self._archive(part, volume))

    def _archive(self, part: Part, volume: SavedVolume) -> Iterator[bytes]:
        dump = self._output("dump", "--no-lock", f"{part.id}:{volume.path}", "/")
        with self.open_file(part, volume.listing) as listing, _stream(dump) as contents:
            try:
                yield from archive_of(listing, contents)
            except (tarfile.TarError, ValueError, TypeError, KeyError) as error:
                raise ResticError(f"the copy of {volume.key} is damaged: {error}") from error
        yield bytes(2 * tarfile.BLOCKSIZE)

    def run(self, *arguments: str, prefix: Sequence[str] = (), seconds: float = 900) -> bytes:
        """The output of a command that takes at most `seconds`; `prefix` is a command that starts restic."""
        with self._started(arguments, prefix) as process:
            process.allow(seconds)
            return process.output.read()

    def backup(self, arguments: Sequence[str], check: Callable[[], None], stall: float) -> JSON:
        """The summary of a new snapshot, with a `complaint` if files could not be read.

        restic is ended after `stall` seconds without progress, or if `check` raises.
        """
        summary: JSON = {}
        try:
            with self._started(["backup", "--no-scan", *arguments]) as process:
                for message in process.messages(stall):
                    check()
                    summary = message if message["message_type"] == "summary" else summary
        except ResticError as error:
            if error.code != UNREADABLE_FILES or not summary:
                raise
            summary["complaint"] = str(error)
        return summary

    def _output(self, *arguments: str) -> Iterator[bytes]:
        with self._started(arguments) as process:
            while chunk := os.read(process.output.fileno(), CHUNK):
                yield chunk

    @contextmanager
    def _started(self, arguments: Sequence[str], prefix: Sequence[str] = ()) -> Iterator[_Process]:
        cache = f"--cache-dir={self._cache}" if self._cache else "--no-cache"
        with ExitStack() as stack:
            variables, files = self._variables(), []
            if self.repository.ca:
                files = [stack.enter_context(tempfile.TemporaryFile())]
                os.pwrite(files[0].fileno(), self.repository.ca.encode(), 0)
                variables["RESTIC_CACERT"] = f"/dev/fd/{files[0].fileno()}"
            command = [*prefix, self._program, *_OPTIONS, cache, *arguments]
            process = stack.enter_context(closing(_Process(command, variables, files, self.patience)))
            yield process
            if code := process.wait():
                raise ResticError(self._hidden(f"restic {arguments[0]}: {process.complaint}"), code)

    def _variables(self) -> dict[str, str]:
        repository = self.repository
        if repository.url.startswith("s3:") and not repository.variables.get("AWS_ACCESS_KEY_ID"):
            # restic would ask the address of a cloud's metadata (internal/backend/s3/s3.go, `getCredentials`).
            raise ResticError("there are no credentials for the bucket")
        inherited = {name: value for name, value in os.environ.items() if name.lower() in _INHERITED}
        own = {"RESTIC_REPOSITORY": repository.url, "RESTIC_PASSWORD": repository.password}
        return inherited | _TUNING | repository.variables | own

    def _hidden(self, text: str) -> str:
        keys = [value for name, value in self.repository.variables.items() if "KEY" in name or "TOKEN" in name]
        for secret in sorted(filter(None, (self.repository.password, *keys)), key=len, reverse=True):
            text = text.replace(secret, "***")
        return text[:500]


class _Process:
    """restic, with threads that read its complaints and end it when its time is up."""

    def __init__(self, command: list[str], variables: dict[str, str], files: Sequence[IO[bytes]], patience: float):
        pipe, descriptors = subprocess.PIPE, [file.fileno() for file in files]
        try:
            self._process = subprocess.Popen(
                command, env=variables, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, pass_fds=descriptors
            )
        except OSError as error:
            raise ResticError(f"{command[0]} cannot be started: {error.strerror}") from error
        assert self._process.stdout and self._process.stderr
        self.output, self._errors = self._process.stdout, self._process.stderr
        self._patience, self._lines, self._verdict = patience, deque[str](maxlen=20), ""
        self._deadlines: dict[str, float] = {}
        self._ended = threading.Event()
        self._threads = [threading.Thread(target=target, daemon=True) for target in (self._listen, self._watch)]
        for thread in self._threads:
            thread.start()

    @property
    def complaint(self) -> str:
        """Its last word, after the first one if that is about a file."""
        lines = list(self._lines) or [f"it ended with status {self._process.returncode}"]
        cause = [lines[0]] if self._process.returncode == UNREADABLE_FILES and len(lines) > 1 else []
        return ": ".join(filter(None, (self._verdict, *cause, lines[-1] if self._lines or not self._verdict else "")))

    def allow(self, seconds: float) -> None:
        self._deadlines["it made no progress"] = time.monotonic() + seconds

    def messages(self, stall: float) -> Iterator[JSON]:
        """What `backup` reports (restic's manual, "Scripting")."""
        self.allow(stall)
        progress: object = None
        for message in (json.loads(line) for line in self.output if line.startswith(b"{")):
            if progress != (progress := (message.get("files_done"), message.get("bytes_done"))):
                self.allow(stall)
            yield message

    def wait(self) -> int:
        code = self._process.wait()
        self._threads[0].join()
        return code

    def close(self) -> None:
        self._ended.set()
        self._process.kill()
        self.wait()
        self.output.close()
        self._errors.close()

    def _listen(self) -> None:
        """The messages about requests are those of `innerOpen` in cmd/restic/global.go."""
        for line in (raw.decode(errors="replace").strip() for raw in self._errors):
            if "operation successful after" in line:
                self._deadlines.pop("the store keeps failing", None)
            elif "returned error, retrying after" in line:
                self._deadlines.setdefault("the store keeps failing", time.monotonic() + self._patience)
                self._lines.append(line.partition("retrying after")[2].partition(": ")[2])
            elif line:
                self._lines.append(_message(line))

    def _watch(self) -> None:
        while not self._ended.wait(0.2):
            for verdict, deadline in list(self._deadlines.items()):
                if time.monotonic() > deadline:
                    self._verdict = verdict
                    self._process.kill()


def _message(line: str) -> str:
    with suppress(ValueError, KeyError, TypeError):
        fields = json.loads(line)
        line = fields["error"]["message"] if "error" in fields else fields["message"]
    return line.removeprefix("Fatal: ").partition("\n")[0]


class _Chunks(io.RawIOBase):
    """An error of the source is raised by every later read, too: the stream must not seem to end."""

    def __init__(self, chunks: Iterator[bytes]) -> None:
        self._chunks, self._rest = chunks, memoryview(b"")
        self._error: ResticError | None = None

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        while not self._rest:
            if (chunk := self._next()) is None:
                return 0
            self._rest = memoryview(chunk)
        target = memoryview(buffer)
        size = min(len(target), len(self._rest))
        target[:size], self._rest = self._rest[:size], self._rest[size:]
        return size

    def _next(self) -> bytes | None:
        if self._error:
            raise self._error
        try:
            return next(self._chunks, None)
        except ResticError as error:
            self._error = error
            raise

    def close(self) -> None:
        getattr(self._chunks, "close", lambda: None)()
        super().close()


def _stream(chunks: Iterator[bytes]) -> closing[IO[bytes]]:
    return closing(io.BufferedReader(_Chunks(chunks), 1 << 16))
