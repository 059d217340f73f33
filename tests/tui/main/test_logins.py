"""What the console shows of the logins of contexts; `tests/apiserver/logins` has it on a real terminal."""

from __future__ import annotations

from unittest.mock import Mock

from core.api.live.contexts import LoginEvent
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend


async def test_an_address_is_shown_until_the_login_has_succeeded(console: Open, kubeconfig: FakeBackend) -> None:
    async with console((80, 24)) as driven:
        kubeconfig.contexts.login_events.put_nowait(LoginEvent("prod", "waits", "Open https://login.example"))
        await driven.until(lambda: driven.notice == "@prod: Open https://login.example")
        kubeconfig.contexts.login_events.put_nowait(LoginEvent("prod", "succeeded"))
        await driven.until(lambda: driven.notice == "")


async def test_a_failure_names_the_key_that_tries_again(console: Open, kubeconfig: FakeBackend) -> None:
    async with console((80, 24)) as driven:
        await driven.until(lambda: "web-" in driven.content)
        kubeconfig.contexts.login_events.put_nowait(LoginEvent("prod", "failed", "declined"))
        kubeconfig.contexts.login_events.put_nowait(LoginEvent("test", "succeeded"))
        await driven.until(kubeconfig.contexts.login_events.empty)
        assert (driven.notice, kubeconfig.contexts.login_retries) == ("@prod: declined – f5 tries again", 0)
        await driven.press("f5")
        await driven.until(lambda: kubeconfig.contexts.login_retries == 1)


async def test_a_question_without_a_terminal_ends_the_login(console: Open, kubeconfig: FakeBackend) -> None:
    events = kubeconfig.contexts.login_events
    terminal = Mock(status=None, stop=lambda: events.put_nowait(LoginEvent("prod", "failed", "cancelled")))
    async with console((80, 24)) as driven:
        events.put_nowait(LoginEvent("prod", "asks", "aws", terminal))
        await driven.until(lambda: "aws asks for input, but the console does not run in a terminal" in driven.notice)
