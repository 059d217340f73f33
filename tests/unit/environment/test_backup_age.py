"""The condition about the last verified backup fails only where backups are scheduled, and then when one is missed."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.environment.backups.freshness import backup_conditions, record_schedule, record_scheduled, record_verified
from core.environment.backups.volume_index import Contents
from core.store.export_file import Label
from core.store.store import Store

DAY = 86400


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with Store(tmp_path) as opened:
        opened.environments.create("lab")
        yield opened


def reasons(store: Store, days: float) -> list[str]:
    return [condition.reason for condition in backup_conditions(store, "lab", time.time() + days * DAY)]


def test_a_backup_by_hand_is_never_too_old_and_anothers_does_not_count(store: Store) -> None:
    record_verified(store, Label("lab", "another", time.time(), ("alpha",)))
    assert reasons(store, 0) == []
    record_verified(store, Label("lab", store.environments.require("lab").id, time.time(), ("alpha",)))
    assert reasons(store, 999) == ["Verified"]


def test_a_schedule_expects_backups_until_it_writes_none(store: Store) -> None:
    record_schedule(store, "lab", writes_backups=True)
    assert reasons(store, 0) == ["NoBackup"]
    record_scheduled(store, Label("lab", "1", time.time(), ("alpha",), missing=("beta",)), Contents([], [], []))
    assert reasons(store, 0) == ["NoBackup"]
    record_scheduled(store, Label("lab", "1", time.time(), ("alpha", "beta"), missing=()), Contents([], [], []))
    assert reasons(store, 1.9) + reasons(store, 2.1) == ["Verified", "TooOld"]
    record_schedule(store, "lab", writes_backups=False)
    assert reasons(store, 2.1) == ["Verified"]
