"""A cluster with a claim comes back from the trash."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

from tests.simulator.home import home_at

pytestmark = pytest.mark.timeout(600)

HEAD = "environment: lab\nprovider: {kind: simulated}\nprotected: %s\ncomponents:"
CLUSTER = """
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 1, max: 1}}
"""
POD = """\
  - kind: KubernetesPod
    name: db
    cluster: alpha
    applications: [{name: main, image: "nginx:1.29", volumes: {/data: {kind: claim, claim: data, size: 1Gi}}}]
"""


def test_the_command_after_trash_restore_finishes_in_a_protected_environment(tmp_path: Path) -> None:
    with home_at(tmp_path / "home") as home:
        home.apply(HEAD % "true" + CLUSTER + POD)
        home.run("deploy", "lab")
        home.apply(HEAD % "true" + " []")
        home.run("deploy", "lab", "--accept-loss", "alpha")

        advice = home.run("trash", "restore", home.json("trash")[0]["id"])
        [command] = re.findall(r"`gondolier (deploy.*?)`", advice)
        assert command == "deploy lab --accept-loss alpha/default/data"
        assert "lost for good: alpha/default/data" in home.run(*shlex.split(command))
        assert home.json("plan", "lab") == []
