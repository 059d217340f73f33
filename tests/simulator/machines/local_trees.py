"""A sample tree of files on this computer, and a connection that runs commands in this computer's shell."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncGenerator
from pathlib import Path

import pytest

from core.machines import agent
from core.machines.copying import Transfer
from core.machines.ssh.login_shell import Chunks, prepend_script
from core.support.programs import Completed
from tests.agent import agent_in

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can keep the owners of files")


class LocalShell:
    """Runs a connection's commands in this computer's shell."""

    name = "here"

    async def _run(self, command: str, given: bytes) -> tuple[int, bytes, bytes]:
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec("sh", "-c", command, stdin=pipe, stdout=pipe, stderr=pipe)
        out, errors = await process.communicate(given)
        return await process.wait(), out, errors

    async def feed(self, command: str, pieces: Chunks, *, timeout: float) -> Completed:
        status, out, errors = await self._run(command, b"".join([piece async for piece in prepend_script(b"", pieces)]))
        return Completed(status, out.decode(), errors.decode())

    async def run(self, command: str, *, check: bool = True, timeout: float = 0) -> Completed:
        completed = await self.feed(command, (), timeout=timeout)
        assert completed.status == 0 or not check, completed.stderr
        return completed

    async def receive(self, command: str) -> AsyncGenerator[bytes, None]:
        status, out, errors = await self._run(command, b"")
        assert status == 0, errors
        yield out


HERE = LocalShell()


async def copy_tree(source, directory, target, target_directory, stamp):
    return await Transfer(source, directory, target, target_directory).finish(stamp)


@pytest.fixture
def source(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A tree with what a simulated machine can hold. This computer's shell has the agent beside it."""
    file, on_machines = agent_in(tmp_path)[-1], agent._location

    async def location(connection, may_install):
        return file if connection.name == HERE.name else await on_machines(connection, may_install)

    monkeypatch.setattr(agent, "_location", location)
    root = tmp_path / "source"
    (root / "base dir/empty").mkdir(parents=True)
    (root / "base dir/täble\n1").write_bytes(b"rows" * 300_000)
    (root / "base").write_text("one")
    (root / "link").symlink_to("/nowhere")
    (root / "base").chmod(0o4750)
    os.chown(root, 70, 71)
    root.chmod(0o700)
    return root
