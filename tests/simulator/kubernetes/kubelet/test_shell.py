"""Tests of commands in simulated containers."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence

from core.kube.streams.terminal import SHELL
from core.simulator.kubernetes.hooks import Streams
from core.simulator.kubernetes.kubelet.shell import ContainerContext, serve
from core.simulator.kubernetes.objects import Objects

POD = {"metadata": {"name": "web-1", "namespace": "default"}, "spec": {}}


async def _run_command(command: Sequence[str], *typed: bytes) -> tuple[int, str]:
    """Run a command in a terminal; returns its exit status and output."""
    written: list[bytes] = []

    async def keys() -> AsyncIterator[bytes]:
        for piece in typed:
            yield piece

    async def write(data: bytes) -> None:
        written.append(data)

    box = ContainerContext(POD, {"name": "site", "image": "nginx:1.29"}, "10.0.0.7", Objects(), lambda: 0.0)
    status = await serve(box, command, Streams(keys(), write, write, tty=True))
    return status, b"".join(written).decode()


async def test_shell_accepts_commands_until_exit() -> None:
    status, written = await _run_command(SHELL, b"hostname\r", b"exit 3\r")
    assert "web-1\r\n" in written
    assert "not found" not in written
    assert status == 3


async def test_script_ends_without_input() -> None:
    assert await _run_command(["sh", "-c", "hostname; true"]) == (0, "web-1\r\n")
    status, written = await _run_command(["sh", "-c", "nothing-known"])
    assert (status, written) == (127, "sh: nothing-known: not found\r\n")
