"""Journal entries of operations whose process ended early."""

from __future__ import annotations

import asyncio
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.api.operations import JournalQuery
from core.backend.journal import Journal
from core.store.store import Store
from core.support.processes import this_process

_BEGIN = """
import sys
from pathlib import Path
from core.backend.journal import Journal
from core.store.store import Store
with Store(Path(sys.argv[1])) as store, Journal(store).entry("drain", subject="Node kube-2"):
    print("begun", flush=True)
    sys.stdin.readline()
"""


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with Store(tmp_path) as opened:
        yield opened


def results(store: Store) -> list[tuple[str, str]]:
    return [(entry.action, entry.result) for entry in asyncio.run(Journal(store).find(JournalQuery()))]


def test_only_the_entry_of_a_killed_process_is_interrupted(store: Store) -> None:
    pipe = subprocess.PIPE
    command = [sys.executable, "-c", _BEGIN, str(store.home)]
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as other:
        assert other.stdout and other.stdout.readline() == "begun\n"
        with Journal(store).entry("scale"):
            assert results(store) == [("scale", "running"), ("drain", "running")]
            other.kill()
            other.wait()
            assert results(store) == [("scale", "running"), ("drain", "interrupted")]
    [left] = asyncio.run(Journal(store).find(JournalQuery(result="interrupted")))
    assert left.ended is None
    assert "its process ended before it was finished" in left.error
    assert results(store)[0] == ("scale", "succeeded")


def test_a_later_process_with_the_same_id_is_a_different_process(store: Store) -> None:
    here = this_process()
    store.operations.begin("me", "scale", host=here.host, pid=here.pid, process=here.started - 100)
    assert results(store) == [("scale", "interrupted")]


def test_entries_without_a_process_are_interrupted_but_not_those_of_other_hosts(store: Store) -> None:
    store.operations.begin("me", "scale", host=f"not-{socket.gethostname()}", pid=1, process=1.0)
    store.operations.begin("me", "drain")
    assert results(store) == [("drain", "interrupted"), ("scale", "running")]


def test_an_entry_records_whether_its_environment_was_simulated(store: Store) -> None:
    store.environments.create("demo")
    store.drafts.save("demo", "environment: demo\nprovider: {kind: simulated}\ncomponents: []\n", "me")
    with Journal(store).entry("scale", environment="demo"):
        pass
    store.environments.delete("demo")
    with Journal(store).entry("scale", environment="demo"):
        pass
    assert [entry.simulated for entry in asyncio.run(Journal(store).find(JournalQuery()))] == [False, True]
