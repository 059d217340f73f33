"""Behind the console, a plug-in has a terminal of its own, which is offered only if it asks."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from core.api.live.contexts import LoginEvent, LoginTerminal
from core.kube.client.contexts import KubeContext
from core.kube.client.credentials import ClusterLogin
from core.kube.client.login import Logins
from core.support.errors import Trouble

Events = AsyncIterator[LoginEvent]

_FRAME = """
import getpass, json, os, select, signal, subprocess, sys, time
info = json.loads(os.environ["KUBERNETES_EXEC_INFO"])
def say(text, end="\\n"): print(text, end=end, file=sys.stderr, flush=True)
{}
print(json.dumps({{"apiVersion": info["apiVersion"], "kind": "ExecCredential", "status": {{"token": token}}}}))
"""


@pytest.fixture
def logins() -> Logins:
    return Logins()


@pytest.fixture
async def events(logins: Logins) -> AsyncIterator[Events]:
    async with logins.events() as followed:
        yield followed


def login_with(logins: Logins, code: str, **config: Any) -> ClusterLogin:
    """The login of a plug-in whose code sets `token`."""
    plugin = {"apiVersion": "v1", "command": sys.executable, "args": ["-c", _FRAME.format(code)], **config}
    login = logins.of(KubeContext("prod", Path(), user={"exec": plugin}))
    assert login is not None
    return login


async def question(events: Events) -> LoginTerminal:
    while (event := await anext(events)).state == "waits":
        pass
    assert event.terminal is not None, event
    return event.terminal


async def shown_by(terminal: LoginTerminal) -> bytes:
    return b"".join([chunk async for chunk in terminal.output()])


@pytest.mark.parametrize(
    ("code", "config"),
    [
        ("token = getpass.getpass('Code: ')", {}),
        ("token = getpass.getpass('Code: ')", {"interactiveMode": "Never"}),
        ("say('Code', ' '); token = input()", {"interactiveMode": "Always"}),
        ("say('Code, please.'); token = open('/dev/tty').readline().strip()", {}),
        ("say('Code:'); select.select([0], [], []); token = input()", {}),
    ],
    ids=["password", "never-interactive", "standard-input", "tty", "select"],
)
async def test_a_plugin_that_asks_is_answered(
    logins: Logins, events: Events, code: str, config: dict[str, str]
) -> None:
    obtaining = asyncio.create_task(login_with(logins, code, **config).credential())
    terminal = await question(events)
    assert b"Code" in await anext(terminal.output())
    await terminal.write(b"123456\r")
    assert (await obtaining).token == "123456"
    assert (await anext(events)).state == "succeeded"


@pytest.mark.parametrize(("mode", "seen"), [("IfAvailable", "True True"), ("Never", "False False")])
async def test_a_plugin_that_asks_nothing_stays_unseen(logins: Logins, events: Events, mode: str, seen: str) -> None:
    code = "token = f\"{info['spec']['interactive']} {os.isatty(0)}\""
    assert (await login_with(logins, code, interactiveMode=mode).credential()).token == seen
    assert await anext(events) == LoginEvent("prod", "succeeded")


async def test_an_address_is_reported_while_the_plugin_waits(logins: Logins, events: Events, tmp_path: Path) -> None:
    waits = f"while not os.path.exists({str(tmp_path / 'done')!r}): time.sleep(0.01)"
    code = f"say('\\x1b[1mOpen\\x1b[0m\\nhttps://login.example')\n{waits}\ntoken = 't'"
    obtaining = asyncio.create_task(login_with(logins, code).credential())
    assert await anext(events) == LoginEvent("prod", "waits", "Open https://login.example")
    (tmp_path / "done").touch()
    await obtaining
    assert (await anext(events)).state == "succeeded"


@pytest.mark.parametrize(
    ("keys", "reason"), [(b"000000\r", "exited with 1: wrong code$"), (b"\x03", "was cancelled$"), (b"", "cancelled$")]
)
async def test_a_failed_question_is_not_asked_again(logins: Logins, events: Events, keys: bytes, reason: str) -> None:
    login = login_with(logins, "say('Code: ', ''); input(); sys.exit('wrong code')")
    obtaining = asyncio.create_task(login.credential())
    terminal = await question(events)
    await terminal.write(keys) if keys else terminal.stop()
    for attempt in (obtaining, login.credential()):
        with pytest.raises(Trouble, match=reason):
            await attempt
    assert (await anext(events)).state == "failed"
    assert b"Code: " in await shown_by(terminal)
    logins.retry()
    obtaining = asyncio.create_task(login.credential())
    (await question(events)).stop()
    await asyncio.gather(obtaining, return_exceptions=True)


async def test_a_browser_outlives_the_plugin_that_started_it(logins: Logins, events: Events, tmp_path: Path) -> None:
    browser = f"while [ ! -e {tmp_path}/ended ]; do sleep 0.02; done; touch {tmp_path}/alive"
    await login_with(logins, f"subprocess.Popen(['sh', '-c', {browser!r}]); token = 't'").credential()
    (tmp_path / "ended").touch()
    while not (tmp_path / "alive").exists():
        await asyncio.sleep(0.01)


async def test_a_plugin_ends_with_the_console(logins: Logins) -> None:
    async with logins.events() as events:
        obtaining = asyncio.create_task(login_with(logins, "say('Open it'); time.sleep(600)").credential())
        await anext(events)
    with pytest.raises(Trouble, match="was cancelled"):
        await obtaining
