"""Random histories of one environment lose nothing unannounced; a failure prints its commands with their exit codes."""

from __future__ import annotations

import copy
import itertools
import math
import os
import shutil
from collections.abc import Callable, Iterator

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from core.store.buckets.path import BucketPath
from tests.buckets.scheduled import needs_restic
from tests.object_store import BUCKET, ObjectStore, needs_store, store
from tests.releases import needs_helm
from tests.seed import SEED
from tests.simulator.histories.canaries import VOLUMES
from tests.simulator.histories.documents import BAD_VERSIONS, HOST, POD, RENAMES
from tests.simulator.histories.history import History, copy_of, prepare
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.histories.versions import settled_databases

__all__ = ["store"]

pytestmark = needs_helm

Begin = Callable[..., History]

COUNT = int(os.environ.get("GONDOLIER_TEST_HISTORIES", "200"))
"""`.ci/long histories --count` sets it."""

PART = 10
"""Histories are tried in parts of this many: beyond it, Hypothesis varies earlier ones instead of drawing new ones."""


@pytest.fixture(scope="module")
def begin(tmp_path_factory: pytest.TempPathFactory) -> Begin:
    """Begins a history with a copy of an environment that is deployed once."""
    directory = tmp_path_factory.mktemp("histories")
    sandbox = Sandbox(directory / "current")
    try:
        model = prepare(sandbox)
    finally:
        sandbox.stop()
    shutil.copytree(sandbox.directory, directory / "beginning")
    return lambda *more: History(copy_of(directory / "beginning", sandbox.directory), copy.deepcopy(model), *more)


@pytest.fixture(scope="module")
def begin_with_bucket(begin: Begin, store: ObjectStore) -> Begin:
    """Each history has a folder of its own."""
    numbers = itertools.count()
    return lambda: begin(BucketPath(BUCKET, f"history-{next(numbers)}"), store)


@pytest.fixture
def history(begin: Begin) -> Iterator[History]:
    """Operations on databases do nothing unless both run as declared, so that is checked before and after."""
    history = begin()
    try:
        assert settled_databases(history.operator)
        yield history
        assert settled_databases(history.operator)
    finally:
        history.sandbox.stop()


def try_histories(begin: Begin, part: str, histories: int, steps: int) -> None:
    """A history takes seconds, so one that fails is not shrunk."""
    chosen = settings(
        max_examples=histories,
        stateful_step_count=steps,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
        report_multiple_bugs=False,
    )
    seeded = seed(f"{SEED}{part}")(begin)
    run_state_machine_as_test(seeded, settings=chosen)


@pytest.mark.timeout(900)
def test_some_histories(begin: Begin) -> None:
    try_histories(begin, "some", histories=3, steps=6)


@pytest.mark.long
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("part", range(math.ceil(COUNT / PART)))
@needs_store
@needs_restic
def test_many_histories(begin_with_bucket: Begin, part: int) -> None:
    try_histories(begin_with_bucket, str(part), histories=min(PART, COUNT - part * PART), steps=8)


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_jobs_across_moves_and_restores(begin: Begin) -> None:
    """Few drawn histories use jobs after their volumes have moved or come back."""
    history = begin()
    try:
        for kill_at in (None, 26, 55):
            history.fail_a_migration(kill_at)
        history.change("change the applications", "rename the host's machine", None)
        history.run_jobs()
        history.act("replace-node", 1, None)
        history.restore("backup", 0, False, None)
        history.repair()
        history.run_jobs()
        history.destroy(0, None)
        history.repair()
        history.run_jobs()
        history.nothing_is_lost_unannounced()
    finally:
        history.sandbox.stop()


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_versions_across_moves_and_restores(begin: Begin) -> None:
    """Few drawn histories move or restore a volume between its copy and a roll-back."""
    history = begin()
    try:
        for kind in (POD, HOST):
            history.roll_back_a_version(True, kind, "rollback", None)
        for version in BAD_VERSIONS:
            history.try_a_bad_version(version, None)
        history.change("new images", None, None)
        history.change("one machine", None, None)
        history.roll_back_a_version(False, POD, "rollback", None)
        history.restore("backup", -1, False, None)
        history.repair()
        history.roll_back_a_version(True, HOST, "rollback", 20)
        history.repair()
        history.nothing_is_lost_unannounced()
    finally:
        history.sandbox.stop()


_OPERATIONS: dict[str, Callable[[History, str, int | None], None]] = {
    "password": lambda history, kind, kill_at: history.change_the_password(kill_at, "restore a volume", kind),
    "password-and-roll-back": lambda history, kind, kill_at: history.change_the_password(kill_at, "roll back", kind),
    "restore-to": lambda history, kind, kill_at: history.restore_to_the_other_database(-1, kind, True, kill_at),
    "roll-back": lambda history, kind, kill_at: history.roll_back_and_deploy(kind, None, kill_at),
    "renamed-pod": lambda history, kind, kill_at: history.roll_back_and_deploy(kind, RENAMES[0], kill_at),
    "renamed-application": lambda history, kind, kill_at: history.roll_back_and_deploy(kind, RENAMES[1], kill_at),
}


@pytest.mark.long
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("operation", _OPERATIONS)
def test_databases_through_an_operation_and_its_kills(history: History, operation: str) -> None:
    """Drawn histories meet each of these too seldom. The second half has the other kinds of passwords."""
    for rounds in ([(POD, None), (HOST, 46)], [(HOST, None), (POD, 66)]):
        for kind, kill_at in rounds:
            _OPERATIONS[operation](history, kind, kill_at)
            history.nothing_is_lost_unannounced()
            assert settled_databases(history.operator)
        history.change("generate the passwords, or read them from the secret", None, None)


@pytest.mark.long
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("rename", [None, *RENAMES])
def test_actions_after_failed_versions(history: History, rename: str | None) -> None:
    for choice, version in enumerate([*BAD_VERSIONS, *([] if rename else [None])]):
        history.act_after_a_failed_version(version, rename, choice)


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_restarts_after_tags_have_moved(history: History) -> None:
    for kind, choice in itertools.product((POD, HOST), range(3)):
        history.restart_after_tags_have_moved(kind, choice)


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_take_overs(history: History) -> None:
    for kill_at in (None, 5, 18, 38):
        history.take_over_from_an_empty_home(kill_at)
    history.repair()


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_restores_and_losses_across_sizes(begin: Begin) -> None:
    """Few drawn histories change the size twice between a backup and its restore."""
    history = begin()
    try:
        history.change("one machine", "remove the host", None)
        history.restore("snapshot", 0, False, None)
        history.repair()
        history.save("backup --volumes", None)
        history.change("seven machines", None, None)
        history.restore("backup", -1, False, None)
        history.repair()
        for size in ("three machines", "one machine"):
            history.change(size, None, None)
            history.act("reboot", 0, None)
            history.lose_machines(0, None, False, None)
            history.repair()
        history.rotate("authorities", None)
        history.nothing_is_lost_unannounced()
    finally:
        history.sandbox.stop()


@pytest.mark.long
@pytest.mark.timeout(1800)
@needs_store
@needs_restic
def test_repairs_between_a_backup_to_a_bucket_and_its_restore(begin_with_bucket: Begin) -> None:
    """Few drawn histories lose a node that may be replaced."""
    history = begin_with_bucket()
    try:
        history.change("seven machines", None, None)
        for command in ("backup --volumes", *["maintain"] * 3):
            history.save(command, None, away=True)
        history.apply("remove the pod")
        for choice, kill_at in ((0, None), (2, None), (3, 60), (5, None), (6, None)):
            history.leave_a_dead_node_to_a_server(choice, kill_at)
            history.nothing_is_lost_unannounced()
            if kill_at:
                history.repair()
        history.destroy(-1, None)
        history.nothing_is_lost_unannounced()
    finally:
        history.sandbox.stop()


@pytest.mark.long
@pytest.mark.timeout(1800)
@needs_store
@needs_restic
def test_host_paths_in_scheduled_backups(begin_with_bucket: Begin) -> None:
    """Few drawn histories give the pod its host path, and then lose it between a backup and a restore."""
    history = begin_with_bucket()
    try:
        history.change("add or remove the pod's host path", None, None)
        history.save_by_machines(None)
        for volume in range(len(VOLUMES)):
            history.restore_volume(-1, volume, None)
        history.rotate("encryption-key", 80)
        history.save_by_machines(None)
        history.lose_machines(0, 2, False, None)
        history.restore("backup", -1, False, None)
        history.repair()
        history.change("one machine", "rename the host's machine", None)
        history.save_by_machines(None, "destroy")
        history.nothing_is_lost_unannounced()
    finally:
        history.sandbox.stop()


@pytest.mark.long
@pytest.mark.parametrize("then", ["restore", "destroy"])
@needs_store
@needs_restic
def test_the_snapshot_of_a_scheduled_backup_restores_by_itself(begin_with_bucket: Begin, then: str) -> None:
    """The end of a history restores every snapshot in the home."""
    history = begin_with_bucket()
    try:
        history.save_by_machines(None, then)
    finally:
        history.teardown()
