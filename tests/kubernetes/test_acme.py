"""lego orders and renews certificates from Pebble inside a real cluster, and no restore makes it order again.

The tests are one story: each finds the cluster as the one before left it.
"""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest

from core.providers.nspawn.provider import NspawnCloud
from tests.consent import accepting
from tests.kubernetes.authority import HMAC, Authority, authority_running, pebble_running
from tests.kubernetes.lab import SUBNET, Lab, document
from tests.kubernetes.probes import eventually

pytestmark = pytest.mark.long

SHOP, LATE, THEIRS = "shop.example.test", "late.example.test", "theirs.example.test"
FIRST = "10.77.0.11"
CHALLENGE = "/.well-known/acme-challenge/token"


@pytest.fixture(scope="module")
def authority(lab: Lab) -> Iterator[Authority]:
    with authority_running(Authority(lab.home / "pebble", external_account=True)) as running:
        yield running


@pytest.fixture(scope="module")
def secure(lab: Lab) -> Iterator[Lab]:
    """The lab, for environment `secure`."""
    yield lab
    lab.run("destroy", "secure", "--yes", code=None)


def up(lab: Lab, authority: Authority, *, pod: str = "web", machines: int = 1) -> str:
    sizes = {"control_plane": {"count": machines}, "workers": {"count": 0}, "gateways": {"count": 0}}
    fields = {**sizes, **authority.fields, "network": "flannel", "addons": {"metrics": False, "storage": False}}
    declaration = json.loads(document(lab.registry, **fields)) | {"environment": "secure"}
    declaration["components"][1] |= {"name": pod, "replicas": 1}
    declaration["components"][1]["applications"][0]["ports"] = [
        {"port": 80, "scope": "public", "host": SHOP},
        {"port": 81, "scope": "public", "host": LATE},
        {"port": 82, "scope": "public", "host": THEIRS, "annotations": {"cert-manager.io/cluster-issuer": "main"}},
    ]
    (lab.home / "secure.yaml").write_text(json.dumps(declaration))
    print(report := lab.run("up", str(lab.home / "secure.yaml"), "--yes"))
    return report


def kubectl(lab: Lab, *words: str) -> str:
    (file := lab.home / "secure.kubeconfig").write_text(lab.run("kubeconfig", "secure/alpha"))
    return lab.kubectl(file, *words)


def reason(lab: Lab) -> str:
    conditions = lab.component("secure", "alpha")["conditions"]
    return str(next(condition["reason"] for condition in conditions if condition["type"] == "HostCertificatesValid"))


def redirection(host: str, path: str) -> str | None:
    with closing(HTTPConnection(FIRST, timeout=10)) as connection:
        connection.request("GET", path, headers={"Host": host})
        return connection.getresponse().getheader("Location")


def lose(lab: Lab, name: str) -> None:
    asyncio.run(NspawnCloud("secure", lab.home, SUBNET).delete(name, lambda text, level="info": print(text)))


def test_up_ends_with_a_trusted_page_and_warns_of_a_missing_record(secure: Lab, authority: Authority) -> None:
    authority.point(SHOP, FIRST)
    authority.point(THEIRS, FIRST)
    report = up(secure, authority)
    assert "nginx" in authority.fetch(SHOP, FIRST)
    assert f"https://{SHOP}" in report
    assert f"`{LATE}. A {FIRST}`" in report
    assert HMAC not in report
    assert (authority.orders(), reason(secure)) == (1, "Unresolved")


def test_everything_but_challenges_is_redirected(secure: Lab) -> None:
    assert redirection(SHOP, "/cart?item=1") == f"https://{SHOP}/cart?item=1"
    assert redirection(SHOP, CHALLENGE) is None
    assert redirection(THEIRS, CHALLENGE) == f"https://{THEIRS}{CHALLENGE}"
    kubectl(secure, "create", "ingress", "solver", f"--rule={THEIRS}{CHALLENGE}=web-site:{service_port(secure)}")
    eventually(lambda: redirection(THEIRS, CHALLENGE) is None, "an Ingress like cert-manager's gets its challenge")


def service_port(lab: Lab) -> str:
    return kubectl(lab, "get", "service", "web-site", "-o", "jsonpath={.spec.ports[0].port}")


@pytest.fixture(scope="module")
def snapshot(secure: Lab) -> Path:
    """One from before the late name's certificate, whose lack `maintain` reports."""
    assert LATE in secure.run("maintain", "secure", code=1)
    return max((secure.home / "snapshots/secure").iterdir())


@pytest.mark.usefixtures("snapshot")
def test_a_late_record_gets_its_certificate_without_a_command(secure: Lab, authority: Authority) -> None:
    authority.point(LATE, FIRST)
    eventually(lambda: bool(authority.serial(LATE, FIRST)), "the late name has its certificate", 120)
    assert (authority.orders(), reason(secure)) == (2, "Valid")


def test_a_renamed_application_keeps_its_certificate(secure: Lab, authority: Authority) -> None:
    up(secure, authority, pod="shop")
    assert "nginx" in authority.fetch(SHOP, FIRST)
    assert (authority.orders(), secure.plan("secure")) == (2, [])


@pytest.mark.parametrize("machine", ["same", "new"])
def test_an_older_snapshot_costs_no_order(secure: Lab, authority: Authority, snapshot: Path, machine: str) -> None:
    before = [authority.serial(host, FIRST) for host in (SHOP, LATE)]
    assert all(before)
    if machine == "new":
        lose(secure, "kube-1")
    accepting(secure.run, "restore", str(snapshot), "--yes")
    eventually(lambda: reason(secure) == "Valid", "the agent has both certificates", 120)
    eventually(lambda: [authority.serial(host, FIRST) for host in (SHOP, LATE)] == before, "both are served", 120)
    assert (authority.orders(), authority.accounts()) == (2, 1)


@pytest.fixture(scope="module")
def brief(secure: Lab) -> Iterator[Authority]:
    with pebble_running(Authority(secure.home / "brief", lifetime=150, port=14002)) as running:
        yield running


def test_another_authority_takes_over_while_the_cluster_grows(secure: Lab, brief: Authority) -> None:
    up(secure, brief, machines=3)
    eventually(lambda: bool(brief.serial(SHOP, FIRST)), "its certificate is served", 120)


def test_renewals_need_no_command_and_outlive_the_leader(secure: Lab, brief: Authority) -> None:
    nodes = {node["name"]: node["address"] for node in secure.component("secure", "alpha")["nodes"]}
    leader = kubectl(secure, "get", "-n", "kube-system", "lease/gondolier-acme", "-ojsonpath={.spec.holderIdentity}")
    survivor = next(address for name, address in nodes.items() if name != leader)
    for host in (SHOP, LATE):
        brief.point(host, survivor)
    lose(secure, leader)
    lost_at = time.time()
    eventually(lambda: brief.issued_at(SHOP, survivor) > lost_at, "a survivor has renewed it", 600)
    assert brief.accounts() == 1
