"""The advice for a cluster whose only machine or control plane is gone leads somewhere."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.consent import accepting
from tests.simulator.home import Home, document, home_at

TEXT = document(workers=0, gateways=0, replicas=1)


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Home]:
    with home_at(tmp_path) as new:
        new.apply(f"protected: true\n{TEXT}")
        new.run("deploy", "lab")
        new.run("maintain", "lab")
        new.run("simulator", "inject", "machine-vanished", "lab/kube-1")
        yield new


def test_a_snapshot_brings_it_back(home: Home) -> None:
    refusal = home.run("plan", "lab", status=4)
    assert "no machine is left for kube-1" in refusal
    assert "`gondolier restore FILE`" in refusal
    assert "gondolier recover" not in refusal
    assert "`gondolier restore FILE`" in home.json("status", "lab")["components"][0]["conditions"][0]["message"]
    accepting(home.run, "restore", str(max(home.path.glob("snapshots/lab/*.db.gz"))), "--yes")
    assert home.json("plan", "lab") == []


def test_it_can_be_destroyed(home: Home) -> None:
    assert "`gondolier deploy lab`" in home.run("destroy", "lab", "--yes", status=4)
    home.apply(f"protected: false\n{TEXT}")
    assert "lab is no longer protected" in home.run("deploy", "lab", status=1)
    home.run("destroy", "lab", "--yes")
    assert home.json("environments") == []


def test_silent_voters_are_to_be_started_before_a_restore(tmp_path: Path) -> None:
    with home_at(tmp_path) as home:
        home.apply(document(workers=2))
        home.run("deploy", "lab")
        home.run("simulator", "inject", "machine-vanished", "lab/kube-1")
        home.run("simulator", "inject", "connection-refused", "lab/kube-2")
        assert "start kube-2 first" in home.json("status", "lab")["components"][0]["conditions"][0]["message"]
