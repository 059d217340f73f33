"""What keeps a background run from beginning reaches its caller as the error that it is."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.api.home.foreground import Outcome
from core.backend import Backend
from core.backend.runs.runner import Ending, Runner
from core.store.protection import save_protection
from core.store.store import Store
from core.support.errors import Refusal, Trouble
from tests.simulator.home import document


@pytest.fixture
def backend(tmp_path: Path) -> Iterator[Backend]:
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        yield Backend(store)


async def test_a_refusal_keeps_its_place_and_its_fix(backend: Backend) -> None:
    backend.store.drafts.save("lab", document(), backend.store.caller)
    save_protection(backend.store, "lab", True)
    with pytest.raises(Refusal) as refused:
        await backend.runs.destroy("lab")
    assert (refused.type, refused.value.what, refused.value.where) == (Refusal, "it is protected", "lab")
    assert (
        refused.value.fix == "to destroy it, apply its document with `protected: false`, and run `gondolier deploy lab`"
    )
    assert (backend.store.home / "logs" / "run-lab.log").read_text() == f"refused: {refused.value}\n"


async def test_an_error_that_is_no_refusal_does_not_become_one(backend: Backend) -> None:
    backend.store.drafts.save("lab", f"{document()}colour: red\n", backend.store.caller)
    with pytest.raises(Trouble, match=r"its document is not valid for this version: lab:\d+: colour") as failed:
        await backend.runs.deploy("lab")
    assert (failed.type, failed.value.where) == (Trouble, "lab")
    assert failed.value.fix == "correct the document and run `gondolier apply`"


async def test_a_process_that_ends_without_an_answer_names_its_log(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.backend.runs.runner.module_command", lambda *_: [sys.executable, "-c", "exit(7)"])
    with pytest.raises(Trouble, match=r"^lab: the run ended with 7 – details in .*/logs/run-lab\.log$"):
        await backend.runs.deploy("lab")


async def test_an_unexpected_error_ends_with_the_place_of_its_traceback(tmp_path: Path) -> None:
    async def work() -> Outcome:
        raise KeyError("odd")

    ending = await Runner(log := tmp_path / "log").run(work(), lambda: asyncio.sleep(0, False))
    assert ending == Ending("failed", f"KeyError: 'odd' – details in {log}")
    assert "in work" in log.read_text()
