"""When a machine saves, tries again, deletes and rehearses, on a machine whose clock the test moves."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from core.agent.backups.parts import Part, SavedVolume
from core.agent.backups.restic import LOCKED, ResticError
from core.agent.backups.service import BackupService, Outcome, Postponed
from core.agent.backups.settings import REQUEST, RUN_MARK, STATUS
from core.agent.backups.status import BackupStatus, backup_problem, decode_status
from core.agent.rehearsals.result import Rehearsal
from tests.unit.agent.saving import SETTINGS

MINUTE, HOUR, DAY = 60, 3600, 86400
MIDNIGHT = 20_000 * DAY
FIRST, THREE = MIDNIGHT + MINUTE, MIDNIGHT + 3 * HOUR


@dataclass
class Fake:
    """`errors` has what a method raises, by its name."""

    time: float = MIDNIGHT + 10
    files: dict[str, str] = field(default_factory=dict)
    parts: list[Part] = field(default_factory=list)
    errors: dict[str, BaseException] = field(default_factory=dict)
    calls: list[str] = field(default_factory=list)
    outcome: Outcome = field(default_factory=lambda: Outcome(["data"]))
    marked: float = 0
    annotation: str = ""

    def run(self, seconds: float, **changes: Any) -> BackupStatus:
        """Start the service, and let it work for so long."""
        service, end = BackupService(replace(SETTINGS, **changes), self), self.time + seconds
        while self.time < end:
            service.tick()
            self.time += 10
        assert decode_status(self.files[STATUS]) == service.status
        return service.status

    @property
    def times(self) -> list[int]:
        return [part.time for part in self.parts]

    def _call(self, name: str) -> None:
        self.calls.append(name)
        if name in self.errors:
            raise self.errors[name]

    def now(self) -> float:
        return self.time

    def read(self, path: str) -> str:
        return self.files.get(path, "")

    def age(self, path: str) -> float:
        assert path == RUN_MARK
        return max(self.time - self.marked, 0)

    def write(self, path: str, text: str) -> None:
        self.files[path] = text

    def remove(self, path: str) -> None:
        del self.files[path]

    def log(self, line: str) -> None:
        print(line)

    def publish(self, status: str) -> None:
        self._call("publish")
        self.annotation = status

    def prepare(self) -> None:
        self._call("prepare")

    def save(self, time: int, is_disturbed: Callable[[], bool]) -> Outcome:
        self._call("save")
        if is_disturbed():
            raise Postponed
        volumes = tuple(SavedVolume("volume", name, "/", "", "/", 1) for name in self.outcome.volumes)
        self.parts.append(Part(str(self.time), "lab-id", "box", "box-1", time, self.time, volumes))
        return self.outcome

    def snapshots(self) -> list[tuple[Part, bool]]:
        return [(part, True) for part in self.parts]

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        self._call("prune" if prune else "forget")
        self.parts = [part for part in self.parts if part.id not in snapshots]

    def rehearse(self) -> list[Rehearsal]:
        self._call("rehearse")
        return [Rehearsal("db", self.times[-1], self.time)]


@pytest.fixture
def machine() -> Fake:
    """One that has its first backup."""
    (fake := Fake()).run(HOUR)
    fake.calls.clear()
    return fake


def test_the_first_backup_follows_the_deployment_and_the_others_the_schedule() -> None:
    status = (machine := Fake(marked=MIDNIGHT + HOUR + 5)).run(DAY + 4 * HOUR)
    assert machine.times == [MIDNIGHT + HOUR + 6 * MINUTE, THREE, THREE + DAY]
    assert (status.saved, status.due, status.volumes) == (THREE + DAY, THREE + 2 * DAY, {"data": THREE + DAY})
    assert backup_problem(status, machine.time) == ""


def test_a_new_machine_makes_no_backup_at_once_where_there_are_earlier_ones(machine: Fake) -> None:
    status = (successor := Fake(machine.time, parts=machine.parts)).run(HOUR)
    assert (successor.times, status.saved, status.due) == ([FIRST], FIRST, THREE)


def test_a_machine_that_was_off_is_late_and_then_makes_one_backup(machine: Fake) -> None:
    stored, machine.time = decode_status(machine.files[STATUS]), THREE + 2 * DAY + HOUR
    assert stored
    assert backup_problem(stored, THREE + MINUTE) == ""
    assert backup_problem(stored, machine.time).startswith("the backup of 2024-10-04 03:00 UTC is late")
    machine.run(HOUR)
    assert machine.times == [FIRST, THREE + 2 * DAY]


def test_while_the_store_is_away_nothing_is_frozen_again_and_the_delays_grow(machine: Fake) -> None:
    machine.errors = dict.fromkeys(("save", "prepare"), ResticError("connection refused"))
    status = machine.run(3 * HOUR)
    assert "connection refused; the last one is of 2024-10-04 00:01" in backup_problem(status, machine.time)
    assert (machine.calls.count("save"), machine.calls.count("prepare")) == (1, 10)
    machine.errors = {}
    assert (machine.run(MINUTE).failure, machine.times) == ("", [FIRST, THREE])


def test_a_killed_attempt_is_made_again_after_its_locks_are_removed(machine: Fake) -> None:
    machine.errors = {"save": KeyboardInterrupt()}
    with pytest.raises(KeyboardInterrupt):
        machine.run(DAY)
    machine.errors, machine.calls = {}, []
    assert machine.run(MINUTE).saved == THREE
    assert [call for call in machine.calls if call != "publish"] == ["prepare", "save"]


def test_a_service_that_dies_again_and_again_says_so_and_pauses(machine: Fake) -> None:
    machine.errors = {"save": MemoryError()}
    for _ in range(3):
        with pytest.raises(MemoryError):
            machine.run(DAY)
    assert "ended 3 times" in machine.run(9 * MINUTE).failure
    machine.errors = {}
    status = machine.run(MINUTE)
    assert (status.saved, status.failure, status.kills) == (THREE, "", 0)


def test_a_volume_that_fails_keeps_the_age_of_its_last_copy(machine: Fake) -> None:
    machine.outcome = Outcome(["other"], {"data": "unreadable"}, ["volume data: unreadable"])
    status = machine.run(20 * HOUR)
    assert (status.saved, status.volumes) == (FIRST, {"data": FIRST, "other": THREE})
    assert status.failure == "volume data: unreadable"
    assert machine.calls.count("save") == 13


def test_a_run_postpones_the_schedule_but_not_its_own_request(machine: Fake) -> None:
    machine.marked = THREE + HOUR
    machine.files[REQUEST] = f"{MIDNIGHT + HOUR}\n"
    assert machine.run(3 * HOUR).saved == MIDNIGHT + HOUR
    assert REQUEST not in machine.files
    machine.run(HOUR)
    assert machine.times == [FIRST, MIDNIGHT + HOUR, THREE]


def test_another_schedule_or_bucket_applies_at_once(machine: Fake) -> None:
    assert machine.run(MINUTE, schedule="30 1 * * *").due == MIDNIGHT + 90 * MINUTE
    machine.parts = []
    assert machine.run(2 * MINUTE, repository=replace(SETTINGS.repository, url="other")).saved == machine.times[0]


def test_old_backups_are_forgotten_after_each_one_and_pruned_once_a_day(machine: Fake) -> None:
    machine.parts.append(foreign := replace(machine.parts[0], id="foreign", identity="other"))
    machine.run(6 * HOUR, schedule="@hourly", keep=2)
    assert (machine.parts[0], machine.times[1:]) == (foreign, [MIDNIGHT + 6 * HOUR, MIDNIGHT + 7 * HOUR])
    assert (machine.calls.count("prune"), machine.calls.count("forget")) == (1, 4)


@pytest.mark.parametrize(("error", "shown"), [(ResticError("denied"), "denied"), (ResticError("busy", LOCKED), "")])
def test_a_refused_deletion_is_no_failed_backup(machine: Fake, error: ResticError, shown: str) -> None:
    machine.errors = {"prune": error}
    status = machine.run(3 * HOUR, keep=1)
    assert (status.saved, status.retention, backup_problem(status, machine.time)) == (THREE, shown, "")


def test_a_rehearsal_follows_the_backup_of_the_same_time(machine: Fake) -> None:
    assert machine.run(20 * HOUR, rehearse="0 3 * * *").rehearsals == (Rehearsal("db", THREE, THREE),)
    assert machine.calls.count("rehearse") == 1


def test_the_annotation_comes_back_after_a_restore_of_etcd_and_needs_no_api_for_a_backup() -> None:
    service = BackupService(SETTINGS, machine := Fake(errors={"publish": OSError("no answer")}))
    for machine.time in range(MIDNIGHT + 10, MIDNIGHT + HOUR, 10):
        service.tick()
        if machine.time == MIDNIGHT + 10 * MINUTE:
            assert machine.times == [FIRST]
            machine.errors = {}
        elif machine.time == MIDNIGHT + 50 * MINUTE:
            machine.annotation = "older"
    assert machine.annotation == machine.files[STATUS]


def test_a_status_of_a_later_version_is_read_and_other_text_is_none() -> None:
    later = {"saved": 5, "novelty": 1, "rehearsals": [{"application": "db", "backup": 1, "time": 2, "novelty": 1}]}
    assert decode_status(json.dumps(later)) == BackupStatus(saved=5, rehearsals=(Rehearsal("db", 1, 2),))
    assert {decode_status(text) for text in ("", "[]", '{"due": "soon"}', '{"rehearsals": [{}]}')} == {None}
