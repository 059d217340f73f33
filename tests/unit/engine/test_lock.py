"""One run per environment across all processes; only the lock of a dead process can be taken over."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from dataclasses import replace

import pytest

from core.engine.lock import SILENCE_SECONDS, acquire, is_stale, live_holder, mark_interrupted
from core.store import LockRecord, Store
from core.support.errors import NotFound, Refusal

HOLD = """
import sys
from pathlib import Path
from core.engine.lock import acquire
from core.support.errors import Refusal
from core.store import Store
with Store(Path(sys.argv[1])) as store:
    sys.stdin.readline()
    try:
        acquire(store, "lab", "child")
        store.deployments.begin("lab", "deploy", "one", "child")
        print("taken", flush=True)
    except Refusal as refusal:
        print(refusal, flush=True)
    sys.stdin.readline()
"""


def child(store: Store) -> subprocess.Popen[str]:
    pipe = subprocess.PIPE
    return subprocess.Popen([sys.executable, "-c", HOLD, str(store.home)], stdin=pipe, stdout=pipe, text=True)


def go(process: subprocess.Popen[str]) -> None:
    assert process.stdin
    process.stdin.write("go\n")
    process.stdin.flush()


def answer(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    return process.stdout.readline().strip()


def record(store: Store) -> LockRecord:
    holder = store.locks.holder("lab")
    assert holder
    return holder


def test_a_held_environment_is_refused_with_owner_host_process_and_age(store: Store) -> None:
    acquire(store, "lab", "ann")
    with pytest.raises(Refusal, match=rf"lab: a run by ann on \S+ \(process {os.getpid()}\) has been active for \d+ s"):
        acquire(store, "lab", "bob")


def test_a_released_environment_is_free_and_others_are_never_held(store: Store) -> None:
    store.environments.create("other")
    first_lock = acquire(store, "lab", "ann")
    acquire(store, "other", "ann")
    first_lock.release()
    assert live_holder(store, "lab") is None
    assert acquire(store, "lab", "bob").record.owner == "bob"


def test_releasing_after_a_take_over_leaves_the_new_holder(store: Store) -> None:
    first_lock = acquire(store, "lab", "ann")
    store.locks.put(replace(first_lock.record, token="another", owner="bob"))
    first_lock.release()
    assert not first_lock.beat()
    assert record(store).owner == "bob"


def test_only_one_of_several_processes_gets_the_lock(store: Store) -> None:
    processes = [child(store) for _ in range(3)]
    try:
        for process in processes:
            go(process)
        answers = [answer(process) for process in processes]
    finally:
        for process in processes:
            process.communicate("end\n")
    assert sorted(text == "taken" for text in answers) == [False, False, True]
    assert sum("a run by child" in text for text in answers) == 2


def test_a_killed_holder_is_replaced_and_its_deployment_is_interrupted(store: Store) -> None:
    process = child(store)
    go(process)
    assert answer(process) == "taken"
    with pytest.raises(Refusal, match=f"process {process.pid}"):
        acquire(store, "lab", "ann")
    process.send_signal(signal.SIGKILL)
    process.communicate()
    new_lock = acquire(store, "lab", "ann")
    assert [(run.number, run.state) for run in new_lock.interrupted] == [(1, "running")]
    assert store.deployments.numbered("lab", 1).state == "interrupted"
    assert store.environments.require("lab").status == "deploy failure"


def test_a_zombie_holder_counts_as_dead(store: Store) -> None:
    process = child(store)
    go(process)
    assert answer(process) == "taken"
    process.send_signal(signal.SIGKILL)
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    assert is_stale(record(store))
    process.communicate()


def test_only_deployments_of_dead_runs_are_marked_interrupted(store: Store) -> None:
    first_lock = acquire(store, "lab", "ann")
    store.deployments.begin("lab", "deploy", "one", "ann")
    assert mark_interrupted(store, "lab") == ()
    store.locks.put(replace(first_lock.record, process=first_lock.record.process - 100))
    assert [run.number for run in mark_interrupted(store, "lab")] == [1]
    assert store.environments.require("lab").status == "deploy failure"
    assert store.locks.holder("lab") is None


def test_a_later_process_with_the_same_number_is_not_the_holder(store: Store) -> None:
    holder = acquire(store, "lab", "ann").record
    assert not is_stale(holder)
    assert is_stale(replace(holder, process=holder.process - 100))


def test_a_holder_on_another_host_is_dead_after_missed_heartbeats(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    holder = replace(acquire(store, "lab", "ann").record, host="elsewhere", pid=2**22 + 1, heartbeat=1000.0)
    monkeypatch.setattr("core.engine.lock.time.time", lambda: 1000.0 + SILENCE_SECONDS)
    assert not is_stale(holder)
    monkeypatch.setattr("core.engine.lock.time.time", lambda: 1001.0 + SILENCE_SECONDS)
    assert is_stale(holder)


def test_a_live_process_of_this_host_is_never_stale_however_silent(store: Store) -> None:
    assert not is_stale(replace(acquire(store, "lab", "ann").record, heartbeat=0.0))


def test_a_beat_updates_the_heartbeat(store: Store) -> None:
    first_lock = acquire(store, "lab", "ann")
    store.locks.put(replace(first_lock.record, heartbeat=1.0))
    assert first_lock.beat()
    assert record(store).heartbeat > 1.0


def test_an_unknown_environment_is_refused(store: Store) -> None:
    with pytest.raises(NotFound, match="there is no environment other"):
        acquire(store, "other", "ann")
