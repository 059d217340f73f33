"""Handing the terminal over to SSH, shells and other programs."""

from __future__ import annotations

import signal
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext

import pytest
from textual.app import App

from core.api.live.debugging import NoShell
from core.support.errors import Trouble
from tests.tui.actions.helpers import KUBE_2
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.screens import form_text
from tui.terminal.handover import hand_over_terminal, run_program

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_ssh_runs_the_command_from_the_core(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    ran: list[Sequence[str]] = []

    async def program(app: App[None], command: Sequence[str]) -> int:
        ran.append(command)
        return 0

    monkeypatch.setattr("tui.actions.show.run_program", program)
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("s")
        await driven.until(lambda: ran == [["ssh", "kube-2"]])
        await driven.until(lambda: driven.notice == "SSH to kube-2 ended with exit code 0")


async def test_only_one_program_at_a_time_uses_the_terminal(console: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    async with console() as driven:
        monkeypatch.setattr(driven.app, "suspend", nullcontext)
        with hand_over_terminal(driven.app, "open a terminal"):
            await driven.select(*KUBE_2)
            await driven.press("s")
            await driven.until(lambda: "another program is already using the terminal" in driven.notice)
        assert await run_program(driven.app, ["true"]) == 0


async def test_the_console_comes_back_after_a_session_that_failed(
    console: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    states: list[str] = []

    @contextmanager
    def suspend() -> Iterator[None]:
        """As Textual's own: without a `finally`."""
        states.append("suspended")
        yield
        states.append("resumed")

    async with console() as driven:
        monkeypatch.setattr(driven.app, "suspend", suspend)
        with pytest.raises(Trouble, match="lost"), hand_over_terminal(driven.app, "open a terminal"):
            raise Trouble("the connection was lost")
        assert states == ["suspended", "resumed"]


async def test_a_console_without_a_terminal_shows_the_command_to_run(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("s")
        await driven.until(lambda: "run it yourself: ssh kube-2" in driven.notice)
        await driven.select("lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.press("s")
        await driven.until(lambda: "the console does not run in a terminal" in driven.notice)


async def test_a_container_without_a_shell_gets_a_debug_container_with_one_key(
    console: Open, fake: FakeBackend
) -> None:
    fake.live.failures["shell"] = NoShell("the image of this container has no shell")
    async with console() as driven:
        await driven.select("lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.press("s")
        assert "the image of this container has no shell" in await form_text(driven)
        await driven.press("enter")
        await driven.until(lambda: [call[0] for call in fake.debugging.calls] == ["debug", "end_debug"])


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGQUIT])
async def test_a_signal_from_the_keyboard_ends_the_program_and_not_the_console(
    console: Open, monkeypatch: pytest.MonkeyPatch, number: signal.Signals
) -> None:
    async with console() as driven:
        monkeypatch.setattr(driven.app, "suspend", nullcontext)
        before = signal.getsignal(number)
        assert await run_program(driven.app, ["sh", "-c", f"ulimit -c 0; kill -{number:d} $PPID $$"]) == -number
        assert (driven.app.is_running, signal.getsignal(number)) == (True, before)
