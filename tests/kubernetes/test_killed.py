"""A deploying process that is killed: the next run converges, and the one after plans nothing. Over Flannel."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import signal
import sqlite3
import time
from pathlib import Path

import pytest

from core.engine.step import Level
from core.providers.nspawn.provider import NspawnCloud
from tests.kubernetes.lab import Lab, document

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def mini(lab: Lab) -> Lab:
    """A second environment, declared and not deployed: 1 + 1 + 1 machines over Flannel, three etcd members."""
    declaration = json.loads(
        document(
            lab.registry,
            name="beta",
            network="flannel",
            workers={"count": 1, "max": 2},
            gateways={"count": 1, "max": 1},
        )
    )
    declaration["environment"] = "mini"
    declaration["provider"]["subnet"] = "10.79.0.0/24"
    declaration["components"][1] |= {"cluster": "beta", "replicas": 1}
    file = lab.home / "mini.yaml"
    file.write_text(json.dumps(declaration))
    lab.run("apply", str(file))
    return lab


def test_killed_in_the_bootstrap_of_etcd(mini: Lab) -> None:
    mini.kill_when(("deploy", "mini"), "bootstrapping with")
    assert mini.json("status", "mini")["status"] == "deploy failure"


def test_the_next_run_converges_and_the_one_after_plans_nothing(mini: Lab) -> None:
    """The run after the first kill is killed as well, while it sets up the control plane."""
    mini.kill_when(("deploy", "mini"), "kube-apiserver.service")
    mini.run("deploy", "mini")
    beta = mini.component("mini", "beta")
    assert {member["name"] for member in beta["etcd"]["members"]} == {"kube-1", "kube-2", "gateway-1"}
    assert all(condition["status"] == "True" for condition in beta["conditions"])
    assert mini.plan("mini") == []


def test_killed_while_a_worker_leaves(mini: Lab) -> None:
    mini.run("action", "mini/beta", "scale-workers-up")
    assert mini.plan("mini") == []
    mini.kill_when(("action", "mini/beta", "scale-workers-down"), "draining kube-3")
    mini.run("deploy", "mini")
    beta = mini.component("mini", "beta")
    assert [node["name"] for node in beta["nodes"]] == ["kube-1", "kube-2", "gateway-1"]
    assert {member["name"] for member in beta["etcd"]["members"]} == {"kube-1", "kube-2", "gateway-1"}
    assert mini.machines("mini") == {"kube-1", "kube-2", "gateway-1"}
    assert mini.plan("mini") == []


def test_a_lost_machine_is_recreated_and_rejoins(mini: Lab) -> None:
    """Its etcd member is removed before the new one comes: a dead member must never count twice."""
    _lose(mini, "kube-2")
    assert any(step["phase"] == "create" for step in mini.plan("mini"))
    mini.run("deploy", "mini")
    beta = mini.component("mini", "beta")
    assert all(condition["status"] == "True" for condition in beta["conditions"])
    assert mini.plan("mini") == []


def test_a_control_plane_that_dies_comes_back_with_its_state(mini: Lab) -> None:
    """The other voters have the state; what ran goes on running."""
    before = [(replica["name"], replica["node"]) for replica in mini.component("mini", "web")["instances"]]
    _lose(mini, "kube-1")
    mini.run("deploy", "mini")
    beta = mini.component("mini", "beta")
    assert {member["name"] for member in beta["etcd"]["members"]} == {"kube-1", "kube-2", "gateway-1"}
    assert all(condition["status"] == "True" for condition in beta["conditions"])
    assert [(replica["name"], replica["node"]) for replica in mini.component("mini", "web")["instances"]] == before
    assert mini.plan("mini") == []


def _lose(lab: Lab, name: str) -> None:
    """Take a machine away behind the product's back, as a cloud that lost it would."""
    cloud = NspawnCloud("mini", lab.home, "10.79.0.0/24")

    def say(text: str, level: Level = "info") -> None:
        print(level, text)

    asyncio.run(cloud.delete(name, say))


def test_a_second_run_is_refused_while_one_goes_on(mini: Lab) -> None:
    first = mini.start("action", "mini/web", "recreate-pod")
    assert first.stdout is not None
    assert "started" in first.stdout.readline()
    # It may be over before another process has even begun: it is held up meanwhile.
    _hold_up(first.pid, mini.home / "gondolier.db")
    try:
        refused = mini.run("deploy", "mini", code=4)
    finally:
        os.kill(first.pid, signal.SIGCONT)
    assert str(first.pid) in refused
    first.communicate(timeout=180)
    assert first.returncode == 0


def _hold_up(pid: int, database: Path) -> None:
    """Stop a process where it is not just writing to the database, which would hold up the others, too."""
    with contextlib.closing(sqlite3.connect(database, timeout=0, isolation_level=None)) as connection:
        for _ in range(1000):
            os.kill(pid, signal.SIGSTOP)
            os.waitpid(pid, os.WUNTRACED)
            with contextlib.suppress(sqlite3.OperationalError):
                connection.execute("BEGIN IMMEDIATE")
                connection.execute("ROLLBACK")
                return
            os.kill(pid, signal.SIGCONT)
            time.sleep(0.005)
    raise AssertionError("it never stopped writing")
