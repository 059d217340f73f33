"""The gate's real cluster, from a killed first deployment to its destruction.

The tests are one story: each finds the cluster as the one before left it. Run it apart from the folder's other files,
whose registry has the same address.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.lab import Lab, document, lab_running, public_url
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.probes import assert_nothing_is_left, fetch
from tests.mirror.gate import STORY_IMAGES

NAME = "story"
FIRST_MACHINES = {"kube-1", "kube-2", "gateway-1"}


def declare(lab: Lab, workers: int, *pods: dict[str, Any]) -> None:
    """The sample document with this many workers and further pods; metrics-server would take minutes to build."""
    text = document(lab.registry, workers={"count": workers, "max": 2}, addons={"metrics": False})
    declared = json.loads(text) | {"environment": NAME}
    declared["provider"]["subnet"] = "10.95.0.0/24"
    declared["components"] += pods
    (file := lab.home / "story.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(file))


@pytest.fixture(scope="module")
def story(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Declared with one worker, and not deployed."""
    with lab_running(Lab, tmp_path_factory.mktemp("home"), STORY_IMAGES) as lab:
        declare(lab, workers=1)
        yield lab


@pytest.fixture(scope="module")
def ledger(story: Lab) -> Iterator[Ledger]:
    """Steady writes to a PostgreSQL that has its data on the added worker."""
    kubectl(story, "cordon", "kube-2")
    declare(story, 2, pod("sql", catalogued("postgresql", "postgresql")))
    story.run("deploy", NAME)
    kubectl(story, "uncordon", "kube-2")
    (endpoint,) = public_endpoints(story, "sql")
    password = (story.home / "keys" / NAME / "secrets/sql/postgresql/POSTGRES_PASSWORD").read_text()
    with Ledger(endpoint["address"], endpoint["port"], password) as writing:
        writing.wait_for_writes()
        yield writing


def kubectl(lab: Lab, *words: str) -> str:
    if not (file := lab.home / "story.kubeconfig").exists():
        file.write_text(lab.run("kubeconfig", f"{NAME}/alpha"))
    return lab.kubectl(file, *words)


def public_endpoints(lab: Lab, component: str) -> list[dict[str, Any]]:
    return [row for row in lab.json("endpoints", NAME) if (row["component"], row["scope"]) == (component, "public")]


def page(lab: Lab) -> str:
    return fetch(public_url(public_endpoints(lab, "web")))


def database_node(lab: Lab) -> str:
    return kubectl(lab, "get", "pods", "--selector=id=sql", "--output=jsonpath={.items[*].spec.nodeName}")


def test_a_killed_deployment_is_resumed(story: Lab) -> None:
    story.kill_when(("deploy", NAME), "kube-apiserver.service")
    assert story.json("status", NAME)["status"] == "deploy failure"
    assert "bootstrapping with" not in story.run("deploy", NAME), "etcd was up already"
    conditions = [condition for part in story.json("status", NAME)["components"] for condition in part["conditions"]]
    assert {condition["status"] for condition in conditions} == {"True"}
    assert story.plan(NAME) == []


def test_the_application_is_published(story: Lab) -> None:
    assert "web-" in page(story)


def test_a_worker_is_added(story: Lab) -> None:
    story.run("action", f"{NAME}/alpha", "scale-workers-up")
    nodes = story.component(NAME, "alpha")["nodes"]
    assert {node["name"] for node in nodes if node["ready"]} == {*FIRST_MACHINES, "kube-3"}


def test_the_worker_is_removed_and_its_data_moves(story: Lab, ledger: Ledger) -> None:
    assert database_node(story) == "kube-3"
    story.run("action", f"{NAME}/alpha/kube-3", "remove-node")
    assert ledger.missing() == set()
    assert (database_node(story), story.machines(NAME)) == ("kube-2", FIRST_MACHINES)


def test_a_backup_restores_objects_and_rows(story: Lab, ledger: Ledger) -> None:
    (passphrase := story.home / "passphrase").write_text("open sesame")
    backup = (str(story.home / "story.backup"), "--passphrase-file", str(passphrase))
    kubectl(story, "create", "secret", "generic", "till", "--from-literal=code=4711")
    saved = set(ledger.acknowledged)
    story.run("backup", NAME, *backup, "--volumes")
    kubectl(story, "delete", "secret", "till")
    ledger.wait_for_writes()
    later = ledger.acknowledged[-1]

    accepting(story.run, "restore", *backup, "--yes")

    missing = ledger.missing()
    assert later in missing and not missing & saved
    assert kubectl(story, "get", "secret", "till", "--output=jsonpath={.data.code}") == "NDcxMQ=="
    assert "web-" in page(story)
    assert story.plan(NAME) == []


def test_destroy_leaves_nothing(story: Lab) -> None:
    story.run("destroy", NAME, "--yes")
    assert_nothing_is_left(story, NAME)
