"""A cluster in use is upgraded from Kubernetes 1.35 to 1.37 with real programs, past kills and a broken node, and back.

It takes minutes, and the programs of the other minors a quarter of an hour to build: `.ci/long upgrade` runs it.
"""

from __future__ import annotations

import json
import random
import time
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Any

import pytest

from core.cluster.encryption.snapshot_label import read_label
from tests.consent import accepting
from tests.kubernetes.lab import Lab, Wire, document, public_url
from tests.kubernetes.steady_requests import Requests
from tests.mirror import images, registry, store
from tests.mirror.build import programs_of
from tests.mirror.components import COMPONENTS, OTHER_MINORS

MISSING = [name for name in COMPONENTS if name.endswith(OTHER_MINORS) and not programs_of(name).exists()]

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(bool(MISSING), reason=f"by hand: python -m tests.mirror.build {' '.join(MISSING)}"),
]

PATIENCE = 800
BROKEN = "/run/systemd/system/kubelet.service.d/broken.conf"


def declare(lab: Lab, minor: str) -> None:
    """Apply the document with the built version of a Kubernetes minor."""
    declaration = json.loads(document(lab.registry, name="gamma", version=store.kubernetes(minor)))
    declaration["environment"] = "years"
    declaration["provider"]["subnet"] = "10.80.0.0/24"
    declaration["components"][1]["cluster"] = "gamma"
    file = lab.home / "years.yaml"
    file.write_text(json.dumps(declaration))
    lab.run("apply", str(file))


@pytest.fixture(scope="module")
def years(lab: Lab) -> Iterator[Lab]:
    """Environment years, with Kubernetes 1.35."""
    wire = Wire()
    for name in sorted(set(images.IMAGES) - set(images.USUAL)):
        with store.exclusive():
            images.ensure(name)
        registry.push(name, f"{wire.registry_address}:5000", wire.namespace)
    declare(lab, "1.35")
    lab.run("deploy", "years", timeout=PATIENCE)
    yield lab
    lab.run("destroy", "years", "--yes", code=None)


@pytest.fixture
def kubeconfig(years: Lab) -> Path:
    """An administrator's kubeconfig in a file of its own."""
    path = years.home / "years.kubeconfig"
    path.write_text(years.run("kubeconfig", "years/gamma"))
    return path


@pytest.fixture
def requests(years: Lab) -> Iterator[Requests]:
    """Steady requests to the published application."""
    asking = Requests(public_url(years.json("endpoints", "years")))
    asking.start()
    yield asking
    asking.finish()


def kubelets(lab: Lab, kubeconfig: Path) -> dict[str, str]:
    """The version of each node's kubelet."""
    nodes: dict[str, Any] = json.loads(lab.kubectl(kubeconfig, "get", "nodes", "-o", "json"))
    return {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"][1:] for node in nodes["items"]}


def check(lab: Lab, kubeconfig: Path, version: str) -> None:
    """Everything has the new version, every condition holds, and nothing is left to do."""
    assert set(kubelets(lab, kubeconfig).values()) == {version}
    gamma = lab.component("years", "gamma")
    assert gamma["version"] == version
    assert all(condition["status"] == "True" for condition in gamma["conditions"]), gamma["conditions"]
    assert lab.kubectl(kubeconfig, "get", "configmap", "kept", "-o", "jsonpath={.data.since}") == "1.35"
    assert lab.plan("years") == []


def written_by(snapshot: Path) -> str:
    """The version of Kubernetes that a snapshot's label names."""
    with snapshot.open("rb") as content:
        label = read_label(content)
    assert label is not None
    return label.versions["kubernetes"]


def kill_after(lab: Lab, restarts: int) -> str:
    """Deploy until daemons were restarted so many times; gives the last line of the report."""
    with lab.start("deploy", "years") as process:
        assert process.stdout is not None
        line = next(islice((line for line in process.stdout if " restarted " in line), restarts - 1, None))
        process.kill()
    return line.strip()


def test_a_minor_version_with_kills_on_the_way(
    years: Lab, kubeconfig: Path, requests: Requests, chance: random.Random
) -> None:
    years.kubectl(kubeconfig, "create", "configmap", "kept", "--from-literal=since=1.35")
    before, after = (store.kubernetes(minor) for minor in ("1.35", "1.36"))
    declare(years, "1.36")
    upgrade = next(step for step in years.plan("years") if step["phase"] == "upgrade")
    assert upgrade["changes"][0]["subject"] == f"kubernetes {before} → {after}"

    for _ in range(3):
        print(f"killed after: {kill_after(years, chance.randint(1, 2))}")

    started = time.monotonic()
    years.run("deploy", "years", timeout=PATIENCE)
    print(f"taken up and finished in {time.monotonic() - started:.0f} s")
    check(years, kubeconfig, after)
    assert requests.failures == []


def test_a_node_that_does_not_come_back_stops_the_upgrade(years: Lab, kubeconfig: Path, requests: Requests) -> None:
    before, after = (store.kubernetes(minor) for minor in ("1.36", "1.37"))
    worker = next(node for node in years.component("years", "gamma")["nodes"] if node["name"] == "kube-2")
    unit = "printf '[Service]\\nExecStartPre=/bin/false\\n'"
    years.ssh(
        "years", worker["address"], f"mkdir -p {Path(BROKEN).parent} && {unit} >{BROKEN} && systemctl daemon-reload"
    )
    declare(years, "1.37")
    report = years.run("deploy", "years", code=1, timeout=PATIENCE)
    verdict = report.rpartition("deploy failed")[2]
    print(verdict)
    assert "kube-2" in verdict
    assert "journalctl -u kubelet" in verdict
    assert kubelets(years, kubeconfig)["kube-3"] == before

    years.ssh("years", worker["address"], f"rm {BROKEN} && systemctl daemon-reload")
    years.run("deploy", "years", timeout=PATIENCE)
    check(years, kubeconfig, after)
    assert requests.failures == []
    assert len(list((years.home / "snapshots" / "years").iterdir())) >= 2


def test_an_upgrade_is_undone_with_its_snapshot(years: Lab, kubeconfig: Path) -> None:
    """Every program goes back from 1.37, etcd and containerd too, and finds only what it can read."""
    years.kubectl(kubeconfig, "create", "configmap", "later")
    before = store.kubernetes("1.36")
    snapshot = max(file for file in (years.home / "snapshots" / "years").iterdir() if written_by(file) == before)
    print(accepting(years.run, "restore", str(snapshot), "--yes", "--roll-back", timeout=PATIENCE))
    check(years, kubeconfig, before)
    assert "later" not in years.kubectl(kubeconfig, "get", "configmaps", "-o", "name")
