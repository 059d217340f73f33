"""Login keys are tried before anything is made, and a person at a terminal is asked for their passphrases."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import asyncssh
import pytest

from core.environment.access import logins
from core.environment.access.logins import declared_access, refuse_unusable_keys, unlock_keys
from core.model.environment import Environment
from core.model.schema.providers import Inventory
from core.support.errors import Refusal
from tests.unit.model.samples import HOST_KEY

PASSPHRASE = "open sesame"

_QUESTION = """
import pty, sys
child = "import asyncio; from core.cli.prompts import ask, ask_hidden; print([asyncio.run(ask_hidden('Word: '))])"
sys.exit(pty.spawn([sys.executable, "-c", child]))
"""

pytestmark = pytest.mark.filterwarnings("ignore:Warning. bcrypt.kdf")


@pytest.fixture(autouse=True)
def nothing_typed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nobody typed a passphrase before, and there is no agent."""
    monkeypatch.setattr(logins, "_typed", {})
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)


def environment(*keys: Path, **fields: object) -> Environment:
    """Machines that are logged in to with these keys."""
    machines = [
        {"address": f"10.0.0.{number}", "key_file": str(key), "host_key": HOST_KEY, **fields}
        for number, key in enumerate(keys, 1)
    ]
    return Environment.model_validate({"environment": "lab", "provider": {"kind": "inventory", "machines": machines}})


@pytest.fixture
def locked(tmp_path: Path) -> Path:
    """A private key with a passphrase."""
    key = asyncssh.generate_private_key("ssh-ed25519")
    key.write_private_key(tmp_path / "locked", passphrase=PASSPHRASE, rounds=1)
    return tmp_path / "locked"


async def test_a_passphrase_is_asked_for_once_and_again_where_it_was_wrong(locked: Path) -> None:
    answers, questions = ["mistyped", PASSPHRASE], list[str]()

    async def ask(question: str) -> str:
        questions.append(question)
        return answers.pop(0)

    declared = environment(locked, locked)
    await unlock_keys(declared, ask)
    await unlock_keys(declared, ask)
    await refuse_unusable_keys(declared)
    assert questions == [f"Passphrase of {locked}: "] * 2
    assert isinstance(declared.provider, Inventory)
    assert declared_access("m1", declared.provider.machines[0]).passphrase == PASSPHRASE


async def test_nobody_is_asked_for_a_passphrase_that_the_document_refers_to(
    locked: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def ask(question: str) -> str:
        raise AssertionError(question)

    monkeypatch.setenv("PHRASE", PASSPHRASE)
    declared = environment(locked, passphrase={"env": "PHRASE"})
    await unlock_keys(declared, ask)
    await refuse_unusable_keys(declared)


async def test_every_key_that_cannot_be_used_is_named_once_with_its_machines(locked: Path) -> None:
    missing = locked.with_name("gone")
    with pytest.raises(Refusal) as caught:
        await refuse_unusable_keys(environment(locked, locked, missing))
    first, second = str(caught.value).split("; ")
    assert first.startswith(f"10.0.0.1, 10.0.0.2: the login key {locked} has a passphrase – add it to the SSH agent")
    assert second.startswith(f"10.0.0.3: the login key {missing} cannot be read: No such file or directory")


def answered(question: str, typed: str) -> str:
    """What a terminal shows from the moment on at which a person types this."""
    process = subprocess.Popen([sys.executable, "-c", question], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdin
    assert process.stdout
    prompt = b""
    while not prompt.endswith(b"Word: ") and (letter := process.stdout.read(1)):
        prompt += letter
    process.stdin.write(typed.encode())
    process.stdin.flush()
    output = process.stdout.read().decode()
    process.stdin.close()
    process.wait()
    return output


def test_what_is_typed_at_the_terminal_is_not_shown() -> None:
    assert answered(_QUESTION, "Zwölf $x\n").split("\r\n") == ["", "['Zwölf $x']", ""]


@pytest.mark.timeout(30)
def test_one_ctrl_c_ends_a_question() -> None:
    for question in (_QUESTION, _QUESTION.replace("ask_hidden(", "ask(")):
        assert answered(question, "\x03").endswith("KeyboardInterrupt\r\n")


def test_nobody_is_asked_at_a_terminal_that_does_not_control_us() -> None:
    code = "import sys; from core.cli.prompts import at_terminal; print(sys.stdin.isatty(), at_terminal())"
    leader, follower = os.openpty()
    completed = subprocess.run(
        [sys.executable, "-c", code], stdin=follower, capture_output=True, text=True, start_new_session=True, check=True
    )
    os.close(leader)
    os.close(follower)
    assert completed.stdout == "True False\n"
