"""Local programs: their failures become error messages, and none outlives its caller."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest

from core.support.errors import Transient, Trouble
from core.support.file_lock import lock_file
from core.support.programs import describe_start_error, lines, run
from tests.unit.search_paths import OBSTACLES, path_with


async def test_output_and_input_pass_through() -> None:
    done = await run("cat", stdin="hello")
    assert (done.status, done.stdout) == (0, "hello")


async def test_what_programs_make_can_be_read_whatever_the_umask(tmp_path: Path) -> None:
    umask = os.umask(0o077)
    try:
        await run("touch", str(tmp_path / "one"))
        assert [line async for line in lines("touch", str(tmp_path / "other"))] == []
    finally:
        os.umask(umask)
    assert {path.stat().st_mode & 0o777 for path in tmp_path.iterdir()} == {0o644}


async def test_a_failure_reports_command_status_and_last_output() -> None:
    with pytest.raises(Trouble, match=r"`sh -c echo broken >&2; exit 3` failed with status 3: broken"):
        await run("sh", "-c", "echo broken >&2; exit 3")
    assert (await run("sh", "-c", "exit 3", check=False)).status == 3


async def test_a_program_that_is_not_installed_is_named() -> None:
    with pytest.raises(Trouble, match="the program no-such-program is not installed"):
        await run("no-such-program")


@pytest.mark.parametrize("obstacle", OBSTACLES)
async def test_it_is_named_whatever_else_is_in_the_path(obstacle: str) -> None:
    with path_with(obstacle), pytest.raises(Trouble, match="the program no-such-program is not installed"):
        await run("no-such-program")


@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_those_who_start_programs_themselves_get_the_same_cause(obstacle: str) -> None:
    with path_with(obstacle):
        with pytest.raises(OSError, match="no-such-program") as raised:
            subprocess.run(["no-such-program"], check=False)
        assert describe_start_error("no-such-program", raised.value) == "it is not installed"


async def test_a_program_without_the_right_to_run_is_not_called_missing(tmp_path: Path) -> None:
    (tmp_path / "tool").touch(0o644)
    with pytest.raises(PermissionError):
        await run("tool", environment={"PATH": str(tmp_path)})


async def test_a_program_that_does_not_end_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    processes: list[asyncio.subprocess.Process] = []
    spawn = asyncio.create_subprocess_exec

    async def recording(*command: str, **options: Any) -> asyncio.subprocess.Process:
        processes.append(await spawn(*command, **options))
        return processes[-1]

    monkeypatch.setattr(asyncio, "create_subprocess_exec", recording)
    with pytest.raises(Transient, match="did not finish within 0 s"):
        await run("sleep", "1000", timeout=0.05)
    assert [await process.wait() for process in processes] == [-signal.SIGKILL]


async def test_lines_of_both_streams_come_before_a_failure() -> None:
    seen: list[str] = []
    with pytest.raises(Trouble, match="status 1: one / two"):
        async for line in lines("sh", "-c", "echo one; echo two >&2; exit 1"):
            seen.append(line)
    assert seen == ["one", "two"]


async def test_a_lock_is_exclusive_and_the_waiter_is_notified_once(tmp_path: Path) -> None:
    order: list[str] = []
    notified = asyncio.Event()

    def notify() -> None:
        order.append("notified")
        notified.set()

    async def second() -> None:
        async with lock_file(tmp_path / "lock", notify):
            order.append("second")

    async with lock_file(tmp_path / "lock"):
        waiting = asyncio.create_task(second())
        await notified.wait()
        # The waiter tries again meanwhile.
        await asyncio.wait([waiting], timeout=0.3)
        order.append("first")
    await waiting
    assert order == ["notified", "first", "second"]


async def test_a_lock_is_held_on_by_a_program_that_inherited_it(tmp_path: Path) -> None:
    notified = asyncio.Event()
    async with lock_file(tmp_path / "lock") as lock_fd:
        keeper = await asyncio.create_subprocess_exec("cat", stdin=asyncio.subprocess.PIPE, pass_fds=(lock_fd,))

    async def second() -> None:
        async with lock_file(tmp_path / "lock", notified.set):
            pass

    waiting = asyncio.create_task(second())
    await notified.wait()
    await keeper.communicate(b"")
    await waiting
