"""A run ends when the pages answer, and its figures agree with those of independent clients.

The tests are one story: each finds the cluster as the one before left it.
"""

from __future__ import annotations

import json
import time
import urllib.request
from collections.abc import Iterator
from itertools import pairwise
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.lab import Lab, document
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.steady_requests import Requests

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

NAME, SUBNET, HOST = "costs", "10.109.0.0/24", "shop.example.org"

TOLERANCE = 6.0
"""Seconds by which two clients may differ: each waits up to five for a request that is lost."""

Costs = dict[str, dict[str, Any]]


def run(lab: Lab, *words: str) -> Costs:
    """Run a command, and return its costs by name."""
    *lines, last = map(json.loads, lab.run(*words, "--json", timeout=1500).splitlines())
    print(*words, *(f"{line['time']:.0f} {line['text']}" for line in lines if not line["component"]), sep="\n  ")
    return {cost["name"]: cost for cost in last["costs"]}


def deploy(lab: Lab, workers: int = 0, **shop: Any) -> Costs:
    """One machine with a page, a host name and PostgreSQL; and so many workers."""
    counts = {"workers": {"count": workers, "max": 2}, "gateways": {"count": 0, "max": 1}}
    declared = json.loads(document(lab.registry, **counts, addons={"metrics": False})) | {"environment": NAME}
    declared["provider"]["subnet"] = SUBNET
    declared["components"][1]["applications"][0] |= {"name": "web", "probe": {"kind": "http", "port": 80}}
    declared["components"][1]["applications"][0]["ports"] = [{"port": 80, "scope": "public", "host": "example.org"}]
    ports = [{"port": 80, "scope": "public", "host": HOST}]
    declared["components"] += [
        pod("shop", {"name": "shop", "image": "nginx:1.30", "ports": ports} | shop),
        pod("db", catalogued("postgresql", "db")),
    ]
    (file := lab.home / "costs.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(file))
    return run(lab, "deploy", NAME)


def database(lab: Lab) -> dict[str, Any]:
    return next(row for row in lab.json("endpoints", NAME) if (row["component"], row["scope"]) == ("db", "public"))


@pytest.fixture(scope="module")
def url(lab: Lab) -> Iterator[str]:
    """The address of the gateway, whose page is asked for at once after the first deployment."""
    try:
        deploy(lab)
        address = f"http://{database(lab)['address']}/"
        assert_page_answers(address)
        yield address
    finally:
        lab.run("destroy", NAME, "--yes", code=None)


@pytest.fixture(scope="module")
def ledger(lab: Lab, url: str) -> Iterator[Ledger]:
    endpoint, password = database(lab), (lab.home / f"keys/{NAME}/secrets/db/db/POSTGRES_PASSWORD").read_text()
    with Ledger(endpoint["address"], endpoint["port"], password) as writing:
        writing.wait_for_writes()
        yield writing


@pytest.fixture
def visitor(url: str) -> Iterator[Requests]:
    (requests := Requests(url, "example.org")).start()
    while not requests.answered:
        time.sleep(0.1)
    yield requests
    requests.finish()


def assert_page_answers(url: str) -> None:
    with urllib.request.urlopen(urllib.request.Request(url, headers={"Host": HOST}), timeout=5) as answer:
        assert answer.status == 200


def outages(client: Ledger | Requests) -> list[tuple[float, float]]:
    """The times of the answers before and after failed requests; on a busy machine, a slow answer is no outage."""
    count = len(client.answered)
    while len(client.answered) == count:
        time.sleep(0.1)
    numbers = client.acknowledged if isinstance(client, Ledger) else client.numbers
    answers = pairwise(zip(numbers, client.answered, strict=False))
    return [(earlier, later) for (first, earlier), (second, later) in answers if second > first + 1]


def assert_agrees(cost: dict[str, Any], client: Ledger | Requests, since: float) -> None:
    """The run's seconds away are those of the client's outages."""
    recent = [(began, ended) for began, ended in outages(client) if ended > since]
    away = sum(ended - began for began, ended in recent)
    print(f"{cost['name']}: the run says {cost['away']} s, the client {away:.1f} s: {recent}")
    assert cost["away"] == pytest.approx(away, abs=TOLERANCE)


def test_the_only_machine_reboots(lab: Lab, url: str, ledger: Ledger, visitor: Requests) -> None:
    since = time.time()
    downtimes = run(lab, "action", f"{NAME}/alpha", "reboot")
    assert_page_answers(url)
    assert (downtimes["web"]["during"], downtimes["web"]["answers"]) == ("kube-1 rebooted", True)
    assert_agrees(downtimes["web"], visitor, since)
    assert_agrees(downtimes["db"], ledger, since)


def test_a_new_version_answers_when_its_deployment_ends(lab: Lab, url: str, visitor: Requests) -> None:
    downtimes = deploy(lab, env={"VERSION": "2"})
    assert_page_answers(url)
    assert (downtimes["web"]["failed"], visitor.failures) == (0, [])


def test_the_page_answers_when_a_restore_ends(lab: Lab, url: str, ledger: Ledger, visitor: Requests) -> None:
    (passphrase := lab.home / "passphrase").write_text("open sesame")
    backup = (str(lab.home / "costs.backup"), "--passphrase-file", str(passphrase))
    assert "\nweb: 0 of " in lab.run("backup", NAME, *backup, "--volumes")
    since = time.time()
    downtimes = accepting(run, lab, "restore", *backup, "--yes")
    assert_page_answers(url)
    assert_agrees(downtimes["web"], visitor, since)
    assert_agrees(downtimes["db"], ledger, since)


def test_the_database_moves_to_a_worker_and_on_to_its_successor(lab: Lab, ledger: Ledger, visitor: Requests) -> None:
    deploy(lab, workers=1, env={"VERSION": "2"})
    (instance,) = lab.component(NAME, "db")["instances"]
    ledger.wait_for_writes()
    since = time.time()
    downtimes = run(lab, "action", f"{NAME}/alpha/{instance['node']}", "replace-node")
    assert downtimes["db"]["failed"] > 0 and instance["node"] in downtimes["db"]["during"]
    assert_agrees(downtimes["db"], ledger, since)
    assert_agrees(downtimes["web"], visitor, since)
