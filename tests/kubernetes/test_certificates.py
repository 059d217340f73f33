"""A cluster after a year without a deployment: every certificate has expired. Then it gets new keys while it serves.

At last it is removed, and brought back from the trash.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from datetime import timedelta

import pytest

from core.cluster.spec import pki
from core.store.store import Store
from tests.kubernetes.lab import Lab, document, public_url
from tests.kubernetes.probes import fetch
from tests.simulator.admin_lab import AdminLab

pytestmark = pytest.mark.long

DAEMONS = "'etcd*.service' 'kube*.service' 'calico-node*.service' 'gondolier-gateway*.service'"
"""Patterns, since no machine has all of them."""


@pytest.fixture(scope="module")
def aged(lab: Lab) -> Iterator[Lab]:
    """One control plane, one worker and one gateway, which all vote in etcd."""
    file = lab.home / "aged.yaml"
    file.write_text(document(lab.registry, workers={"count": 1, "max": 1}, gateways={"count": 1, "max": 1}))
    lab.run("apply", str(file))
    lab.run("deploy", "lab")
    yield lab
    lab.run("destroy", "lab", "--yes", code=None)


async def _expire(lab: Lab) -> None:
    with Store(lab.home) as store:
        operated = AdminLab(lab.home, store, (lab.home / "aged.yaml").read_text())
        await operated.expire()
        for name in ("kube-1", "kube-2", "gateway-1"):
            # Connections outlive certificates, so that the end would come bit by bit.
            await (await operated.link(name)).run(f"systemctl --no-block try-restart {DAEMONS}")
        await operated.close()


def _let_expire(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in lab.environment.items():
        monkeypatch.setenv(name, value)
    with monkeypatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(seconds=-1))
        asyncio.run(_expire(lab))


def _certificates(lab: Lab) -> tuple[str, str]:
    conditions = lab.component("lab", "alpha")["conditions"]
    return next(
        (condition["status"], condition["message"])
        for condition in conditions
        if condition["type"] == "CertificatesValid"
    )


def test_expired_certificates_are_repaired_by_a_deployment(aged: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    _let_expire(aged, monkeypatch)
    status, message = _certificates(aged)
    assert status == "False"
    assert "expired on" in message
    aged.run("deploy", "lab")
    assert _certificates(aged)[0] == "True"
    assert aged.plan("lab") == []
    assert "web-" in fetch(public_url(aged.json("endpoints", "lab")))


def test_secrets_are_encrypted_with_a_new_key(aged: Lab) -> None:
    aged.run("rotate", "lab", "encryption-key")
    pki_files = "--cacert=/etc/etcd/pki/ca.crt --cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key"
    values = f"etcdctl {pki_files} get /registry/secrets/ --prefix --print-value-only"
    address = aged.component("lab", "alpha")["nodes"][0]["address"]
    prefixes = aged.ssh("lab", address, f"{values} | grep -a -o '^k8s:enc:secretbox:v1:key-[0-9]*:' | sort -u")
    assert prefixes.split() == ["k8s:enc:secretbox:v1:key-2:"]


def test_new_authorities_leave_pods_as_they_are(aged: Lab) -> None:
    before = aged.component("lab", "web")["instances"]
    aged.run("rotate", "lab", "authorities")
    assert {replica["name"]: replica["restarts"] for replica in aged.component("lab", "web")["instances"]} == {
        replica["name"]: replica["restarts"] for replica in before
    }
    aged.run("maintain", "lab")
    assert aged.plan("lab") == []


def test_maintenance_saves_etcd_once_it_has_renewed_expired_certificates(
    aged: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    _let_expire(aged, monkeypatch)
    report = aged.run("maintain", "lab", code=None)
    assert report.index("renew-certificates finished") < report.index("snapshot of etcd: "), report
    assert aged.plan("lab") == []


def _kubectl(lab: Lab, words: str) -> str:
    file = lab.home / "aged.kubeconfig"
    file.write_text(lab.run("kubeconfig", "lab/alpha"))
    return lab.kubectl(file, *words.split())


def test_a_budget_that_needs_all_its_pods_refuses_a_replacement(aged: Lab) -> None:
    _kubectl(aged, "create deployment held --image=nginx:1.29")
    _kubectl(aged, "create poddisruptionbudget strict --selector=app=held --min-available=1")
    _kubectl(aged, "wait poddisruptionbudget/strict --for=jsonpath={.status.currentHealthy}=1 --timeout=120s")
    assert "(budget strict)" in aged.run("action", "lab/alpha/kube-2", "replace-node", code=4)


def test_a_removed_cluster_comes_back_from_the_trash_with_its_secrets(aged: Lab) -> None:
    _kubectl(aged, "create secret generic till --from-literal=code=4711")
    file = aged.home / "cut.yaml"
    file.write_text(json.dumps(json.loads(document(aged.registry)) | {"components": []}))
    aged.run("apply", str(file))
    aged.run("deploy", "lab")
    assert aged.machines("lab") == set()
    aged.run("trash", "restore", aged.json("trash")[0]["id"])
    aged.run("deploy", "lab")
    assert _kubectl(aged, "get secret till -o jsonpath={.data.code}") == "NDcxMQ=="
    assert "web-" in fetch(public_url(aged.json("endpoints", "lab")))
