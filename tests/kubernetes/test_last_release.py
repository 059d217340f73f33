"""A cluster and a Docker host of the last release are taken over under requests and writes."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.agent.main import PATH
from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.lab import Lab, Wire, document, public_url
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.ledger_backups import back_up, check, kubectl, restore
from tests.kubernetes.probes import eventually
from tests.kubernetes.steady_requests import Requests
from tests.last_release import unpack_last_release
from tests.mirror import ntfy, store
from tests.object_store import BUCKET, backups_field, store_running
from tests.peers.programs import running

pytestmark = pytest.mark.long

SHOP, WIRE = "shop.example.test", Wire()
NTFY = f"{WIRE.registry_address}:8090"


@pytest.fixture
def former(lab: Lab, tmp_path: Path) -> Lab:
    """The last release's command line, in the same home."""
    variables = unpack_last_release(tmp_path)
    return replace(lab, enter=("env", *(f"{name}={value}" for name, value in variables.items())))


@pytest.fixture
def backups(lab, tmp_path, monkeypatch):
    with store_running(tmp_path / "store", WIRE.registry_address, WIRE.namespace) as bucket:
        for name, value in bucket.variables.items():
            monkeypatch.setenv(name, value)
        yield backups_field(bucket, f"s3://{BUCKET}/years", lab.home, "open sesame")


@pytest.fixture
def alerts(tmp_path):
    serve = ["ip", "netns", "exec", WIRE.namespace, ntfy.ensure(), "serve", f"--listen-http={NTFY}"]
    (hook := tmp_path / "hook").write_text(f"http://{NTFY}/years")
    with running(serve, tmp_path / "ntfy.log"):
        yield {"webhook": {"file": str(hook)}, "format": "ntfy"}


@pytest.fixture
def years(lab, former, backups, alerts):
    """The sample cluster and a Docker host, each with a site, a database, and every service for machines."""
    declared = json.loads(document(lab.registry, alerts=alerts)) | {"environment": "years", "backups": backups}
    (site,) = declared["components"][1]["applications"]
    box: dict[str, Any] = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}}
    job = {"name": "sweep", "command": ["true"], "schedule": "0 3 1 1 *"}
    box |= {"alerts": alerts, "applications": [site | {"jobs": [job]}, catalogued("postgresql", "postgresql")]}
    web = pod("web", site | {"ports": [{"port": 80, "scope": "public", "host": SHOP}]}, replicas=2)
    declared["components"][1:] = [web, pod("sql", catalogued("postgresql", "postgresql")), box]
    (file := lab.home / "years.yaml").write_text(json.dumps(declared))
    former.run("apply", str(file))
    former.run("deploy", "years")
    kubectl(former, "create", "secret", "generic", "till", "--from-literal=code=4711")
    yield lab
    lab.run("destroy", "years", "--yes")


def endpoint(lab: Lab, component: str, application: str) -> dict[str, Any]:
    rows = (row for row in lab.json("endpoints", "years") if row["scope"] == "public")
    return next(row for row in rows if (row["component"], row["application"]) == (component, application))


def ledger_of(lab: Lab, component: str) -> Ledger:
    database = endpoint(lab, component, "postgresql")
    password = (lab.home / f"keys/years/secrets/{component}/postgresql/POSTGRES_PASSWORD").read_text()
    return Ledger(database["address"], database["port"], password)


def containers(lab: Lab) -> list[str]:
    """Those of the Docker host; a restart changes its entry."""
    starts = "docker inspect --format '{{.Name}}@{{.State.StartedAt}}' $(docker ps --quiet)"
    return sorted(lab.ssh("years", endpoint(lab, "box", "site")["address"], starts).split())


def python_programs(lab: Lab) -> set[str]:
    """Those of all machines."""
    nodes = [node for name in ("alpha", "box") for node in lab.component("years", name)["nodes"]]
    command = "find /usr/local /etc/gondolier -name '*.py' -o -name '*.pyz'; grep -rlsI '^#!.*python' /usr/local; true"
    return {path for node in nodes for path in lab.ssh("years", node["address"], command).split()}


def runtimes(lab: Lab) -> set[str]:
    return set(kubectl(lab, "get", "nodes", "--output=jsonpath={..containerRuntimeVersion}").split())


def nodes_of(lab: Lab, application: str) -> set[str]:
    pods = json.loads(kubectl(lab, "get", "pods", "-n", "kube-system", "-l", f"k8s-app={application}", "-o", "json"))
    return {item["spec"]["nodeName"] for item in pods["items"] if "deletionTimestamp" not in item["metadata"]}


def take_over(lab: Lab, clients: list[Requests]) -> None:
    """The last step of the guide to upgrades, while the clients send their requests."""
    for client in clients:
        client.start()
    try:
        assert [loss for step in lab.plan("years") for loss in step["losses"]] == []
        print(lab.run("deploy", "years"))
        eventually(lambda: lab.json("status", "years")["health"] == "well", "the health is well", 180)
    finally:
        for client in clients:
            client.finish()


def test_no_request_fails_and_no_row_is_lost(years: Lab, former: Lab) -> None:
    gateway, before = endpoint(former, "sql", "postgresql")["address"], containers(former)
    clients = [Requests(f"http://{gateway}/", SHOP), Requests(public_url([endpoint(former, "box", "site")]))]
    with ledger_of(former, "sql") as in_pod, ledger_of(former, "box") as on_host:
        on_host.wait_for_writes()
        saved_on_host = set(on_host.acknowledged)
        backup = back_up(former, in_pod, "former")
        take_over(years, clients)
        check(years, in_pod)
        assert on_host.missing() == set()
        for ledger in (in_pod, on_host):
            print(f"{len(ledger.acknowledged)} of {ledger.acknowledged[-1] + 1} rows were acknowledged")
        assert [(bool(client.answered), client.failures) for client in clients] == [(True, [])] * 2
        assert (containers(years), len(before)) == (before, 2)
        assert python_programs(years) == {PATH}
        years.run("backup", "years")
        assert runtimes(years) == {f"containerd://{store.versions()['containerd']}"}
        assert [len(nodes_of(years, name)) for name in ("kube-dns", "gondolier-ingress")] == [2, 2]
        (ingress,) = years.json("status", "years")["components"][0]["applications"]
        assert (ingress["name"], ingress["reachable"]) == ("gondolier-ingress", True)

        latest_on_host = on_host.acknowledged[-1]
        restore(years, in_pod, backup, years.home / "passphrase")
        assert latest_on_host in (lost := on_host.missing())
        assert not lost & saved_on_host
        years.run("deploy", "years")
        check(years, in_pod)
