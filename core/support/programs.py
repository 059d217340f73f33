"""Runs local programs without blocking the event loop."""

from __future__ import annotations

import asyncio
import os
from asyncio.subprocess import DEVNULL, PIPE, STDOUT
from collections.abc import AsyncGenerator, Collection, Mapping
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path

from core.support.deadlines import Deadline, folder_size, watching
from core.support.errors import Transient, Trouble

_UMASK = 0o022
"""Files created for machines must be readable there by users other than root, whatever this process's umask is."""


@dataclass(frozen=True, slots=True)
class Completed:
    """Exit status (negative: the signal that ended it) and output of a program."""

    status: int
    stdout: str
    stderr: str


async def run(
    *command: str,
    stdin: str | None = None,
    check: bool = True,
    timeout: float = 60,
    writes: Path | None = None,
    environment: Mapping[str, str] | None = None,
    keep_open: Collection[int] = (),
) -> Completed:
    """Run a local program and wait for it; its arguments must not contain secrets.

    Args:
        stdin: text for the program's standard input.
        check: raise an error if the exit status is not 0.
        timeout: seconds until the program is killed.
        writes: a folder that the program fills; the timeout runs only while it does not grow.
        environment: additional environment variables.
        keep_open: file descriptors that the program inherits.

    Raises:
        Trouble: the program is not installed, or it failed and `check` is set.
        Transient: it did not finish in time.
    """
    process = await _start(command, DEVNULL if stdin is None else PIPE, PIPE, environment or {}, keep_open)
    try:
        async with Deadline(timeout), watching(folder_size(writes)) if writes else nullcontext():
            out, err = await process.communicate(stdin.encode() if stdin is not None else None)
    except TimeoutError as error:
        raise Transient(f"`{_shorten(command)}` did not finish within {timeout:.0f} s", where="this machine") from error
    finally:
        await _kill_if_running(process)
    completed = Completed(process.returncode or 0, out.decode(errors="replace"), err.decode(errors="replace"))
    if check and completed.status:
        raise failure(command, completed)
    return completed


async def lines(
    *command: str, environment: Mapping[str, str] | None = None, keep_open: Collection[int] = ()
) -> AsyncGenerator[str, None]:
    """Run a program and yield its output (both streams) line by line.

    Args:
        environment: additional environment variables.
        keep_open: file descriptors that the program inherits.

    Raises:
        Trouble: the program is not installed, or failed; the message contains its last lines.
    """
    process = await _start(command, DEVNULL, STDOUT, environment or {}, keep_open)
    assert process.stdout is not None
    tail: list[str] = []
    try:
        async for raw in process.stdout:
            line = raw.decode(errors="replace").rstrip()
            tail = [*tail[-9:], line]
            yield line
        status = await process.wait()
    finally:
        await _kill_if_running(process)
    if status:
        raise failure(command, Completed(status, "", "\n".join(tail)))


def failure(command: Collection[str], completed: Completed) -> Trouble:
    """The error for a failed program, with the last lines of its output."""
    last_lines = [line for line in (completed.stderr or completed.stdout).splitlines() if line.strip()][-6:]
    details = ": " + " / ".join(last_lines) if last_lines else ""
    return Trouble(f"`{_shorten(command)}` failed with status {completed.status}{details}", where="this machine")


def is_missing(program: str, error: Exception, variables: Mapping[str, str] = os.environ) -> bool:
    """Whether a program failed to start because there is none of this name in the `PATH` of `variables`.

    The error alone does not tell: that of a folder which cannot be searched takes the place of "No such file"
    (CPython, Modules/_posixsubprocess.c, `child_exec`).
    """
    if not isinstance(error, OSError) or error.filename != program:
        return False
    if isinstance(error, FileNotFoundError) or os.sep in program:
        return isinstance(error, FileNotFoundError)
    # Unlike pathlib's, this `isfile` raises no error for such a folder.
    return not any(os.path.isfile(Path(folder, program)) for folder in os.get_exec_path(variables))  # noqa: PTH113


def describe_start_error(program: str, error: OSError, variables: Mapping[str, str] = os.environ) -> str:
    """Why a program did not start, for a message that names it."""
    return "it is not installed" if is_missing(program, error, variables) else error.strerror or str(error)


async def _start(
    command: tuple[str, ...], stdin: int, stderr: int, environment: Mapping[str, str], keep_open: Collection[int]
) -> asyncio.subprocess.Process:
    variables = {**os.environ, **environment}
    try:
        return await asyncio.create_subprocess_exec(
            *command,
            stdin=stdin,
            stdout=PIPE,
            stderr=stderr,
            env=variables,
            pass_fds=tuple(keep_open),
            umask=_UMASK,
            limit=1 << 20,
        )
    except OSError as error:
        if is_missing(command[0], error, variables):
            raise _not_installed(command[0]) from error
        raise


async def _kill_if_running(process: asyncio.subprocess.Process) -> None:
    """Kill the program if it is still running, for example because the caller was cancelled."""
    if process.returncode is None:
        process.kill()
        await process.wait()


def _not_installed(program: str) -> Trouble:
    return Trouble(
        f"the program {program} is not installed",
        where="this machine",
        fix=f"install the package that provides {program}",
    )


def _shorten(command: Collection[str]) -> str:
    text = " ".join(command)
    return text if len(text) <= 160 else text[:159] + "…"
