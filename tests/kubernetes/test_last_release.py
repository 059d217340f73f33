"""A cluster of the last release is taken over under requests and writes, as the guide to upgrades says."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.lab import Lab, document, public_url
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.ledger_backups import back_up, check, kubectl, restore
from tests.kubernetes.steady_requests import Requests
from tests.last_release import unpack_last_release

pytestmark = pytest.mark.long

SHOP = "shop.example.test"


@pytest.fixture
def former(lab: Lab, tmp_path: Path) -> Lab:
    """The last release's command line, in the same home."""
    return replace(lab, enter=("env", *(f"{name}={value}" for name, value in unpack_last_release(tmp_path).items())))


@pytest.fixture
def years(lab: Lab, former: Lab) -> Iterator[Lab]:
    """The sample cluster with a host name, a database and a Secret, and a Docker host."""
    declared = json.loads(document(lab.registry)) | {"environment": "years"}
    (site,) = declared["components"][1]["applications"]
    box = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}, "applications": [site]}
    web = pod("web", site | {"ports": [{"port": 80, "scope": "public", "host": SHOP}]}, replicas=2)
    declared["components"][1:] = [web, pod("sql", catalogued("postgresql", "postgresql")), box]
    (file := lab.home / "years.yaml").write_text(json.dumps(declared))
    (lab.home / "passphrase").write_text("open sesame")
    former.run("apply", str(file))
    former.run("deploy", "years")
    kubectl(former, "create", "secret", "generic", "till", "--from-literal=code=4711")
    yield lab
    lab.run("destroy", "years", "--yes")


def containers(lab: Lab) -> list[str]:
    return kubectl(lab, "get", "pods", "--output=jsonpath={..containerStatuses[*].containerID}").split()


def nodes_of(lab: Lab, application: str) -> set[str]:
    pods = json.loads(kubectl(lab, "get", "pods", "-n", "kube-system", "-l", f"k8s-app={application}", "-o", "json"))
    return {item["spec"]["nodeName"] for item in pods["items"] if "deletionTimestamp" not in item["metadata"]}


def test_no_request_fails_and_no_row_is_lost(years: Lab, former: Lab) -> None:
    public = {row["component"]: row for row in former.json("endpoints", "years") if row["scope"] == "public"}
    gateway, running = public["sql"]["address"], containers(former)
    password = (years.home / "keys/years/secrets/sql/postgresql/POSTGRES_PASSWORD").read_text()
    with Ledger(gateway, public["sql"]["port"], password) as ledger:
        ledger.wait_for_writes()
        backup = back_up(former, ledger, "former")
        clients = [Requests(f"http://{gateway}/", SHOP), Requests(public_url([public["box"]]))]
        for client in clients:
            client.start()
        assert [loss for step in years.plan("years") for loss in step["losses"]] == []
        print(years.run("deploy", "years"))
        check(years, ledger)
        for client in clients:
            client.finish()
        print(f"{len(ledger.acknowledged)} of {ledger.acknowledged[-1] + 1} rows were acknowledged")
        assert [(bool(client.answered), client.failures) for client in clients] == [(True, [])] * 2
        assert (containers(years), len(running)) == (running, 3)
        assert [len(nodes_of(years, name)) for name in ("kube-dns", "gondolier-ingress")] == [2, 2]
        (ingress,) = years.json("status", "years")["components"][0]["applications"]
        assert (ingress["name"], ingress["reachable"]) == ("gondolier-ingress", True)
        assert "the database has version" in former.run("status", "years", code=4)
        restore(years, ledger, backup, years.home / "passphrase")
        years.run("deploy", "years")
        check(years, ledger)
