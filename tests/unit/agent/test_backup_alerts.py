"""What a cluster's webhook gets when a node's scheduled backups fail, stop, or only pause an application."""

from __future__ import annotations

import time
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from core.agent.backups.settings import ANNOTATION
from core.agent.backups.status import BackupStatus, encode_status
from core.agent.certificates import election
from core.agent.common.probe import Answer
from core.agent.rehearsals.result import Rehearsal
from tests.unit.agent.alerting import GATEWAYS, NODES, World

DAY = 86400


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> World:
    world = World()
    clock = SimpleNamespace(
        time=lambda: world.now, monotonic=lambda: world.now, strftime=time.strftime, gmtime=time.gmtime
    )
    monkeypatch.setattr(election, "time", clock)
    world.targets = replace(world.targets, savers=["worker"])
    annotate(world)
    world.start()
    return world


def annotate(world: World, **fields: Any) -> None:
    status = replace(BackupStatus(saved=world.now, due=world.now + DAY), **fields)
    world.lists[NODES][0]["metadata"]["annotations"] = {ANNOTATION: encode_status(status)}


def test_a_failure_and_its_end_are_told_once(world: World) -> None:
    annotate(world, failure="Access Denied", failed=world.now)
    (text,) = world.run(600)
    assert text.startswith("site/alpha: degraded: worker: the backup failed at 2027-01-15 08:00 UTC: Access Denied")
    annotate(world, failure="Access Denied", failed=world.now)
    assert world.run(600) == []
    annotate(world)
    assert "well again" in world.run(60)[0]


def test_data_that_the_backups_lack_without_an_exemption_is_told(world: World) -> None:
    annotate(world, omitted={"default/photos": "its data is with Cinder"})
    assert world.run(600) == []
    annotate(world, omitted={"default/photos": "its data is with Cinder"}, lacking=("default/photos",))
    assert "worker: the backups lack default/photos" in world.run(600)[0]


def test_a_service_that_has_stopped_becomes_late(world: World) -> None:
    annotate(world, due=world.now + 60)
    assert world.run(900) == []
    assert "worker: the backup of 2027-01-15 08:01 UTC is late" in world.run(120)[0]


@pytest.mark.parametrize("annotations", [{}, {ANNOTATION: "[1"}, {ANNOTATION: '{"due": "soon"}'}])
def test_only_a_node_that_should_write_backups_is_reported_without_a_status(
    world: World, annotations: dict[str, str]
) -> None:
    world.lists[NODES][0]["metadata"]["annotations"] = annotations
    assert world.run(60) == ["site/alpha: degraded: worker writes no backups"]
    world.targets = replace(world.targets, savers=[])
    assert "well again" in world.run(60)[0]


def test_a_failed_rehearsal_is_told(world: World) -> None:
    annotate(world, rehearsals=(Rehearsal("wiki", 1.8e9, 1.8e9), Rehearsal("db", 1.8e9, 1.8e9, "it exited with 1")))
    cause = "db did not start from the backup of 2027-01-15 08:00 UTC: it exited with 1"
    assert world.run(60) == [f"site/alpha: degraded: {cause}"]


def test_a_freeze_of_ten_seconds_every_five_minutes_raises_no_alarm(world: World) -> None:
    for _ in range(6):
        annotate(world, running=True)
        world.answers = dict.fromkeys(GATEWAYS, Answer("no answer"))
        assert world.run(10) == []
        annotate(world)
        world.answers = {}
        assert world.run(290) == []
