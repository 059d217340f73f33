"""`acme` comes to a simulated cluster, for a name that does not resolve, and leaves it again."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.agent.certificates.records import Record, certificate_name, secret_patch, secret_value
from core.agent.certificates.settings import RECORDS, SECRETS
from core.api.home.maintenance import Retention
from core.kube.client.api import Cluster
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from tests.consent import consenting
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab, is_ready

HOST, KEY = "shop.example.invalid", "a2V5LW9mLXRoZS1hY2NvdW50"
ACME = {
    "email": "ops@example.test",
    "directory": "https://authority.test/dir",
    "external_account": {"key_id": "customer", "key": {"env": "HMAC"}},
}
SITE = {"name": "site", "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public", "host": HOST}]}


@pytest.fixture
async def site(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    monkeypatch.setenv("HMAC", KEY)
    yield (site := InventoryLab(world, keys, tmp_path))
    site.close()
    await world.close()


def one_machine(site: InventoryLab, machine: Machine) -> Any:
    document = json.loads(site.document([machine], workers=0))
    document["components"][0] |= {
        "gateways": {"count": 0},
        "acme": ACME,
        "addons": {"metrics": False, "storage": False},
    }
    document["components"].append({"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [SITE]})
    return document


async def deploy(lab: Lab, document: object) -> str:
    await lab.backend.documents.apply(json.dumps(document), "site.yaml")
    plan, outcome = await lab.plan(), await lab.deploy()
    report = "\n".join(lab.report.texts)
    assert outcome.good, report
    assert not any(step["trouble"] for step in plan)
    assert KEY not in f"{plan} {report}"
    return report


async def test_a_name_without_a_record_is_a_warning_and_the_agent_leaves_with_the_field(site: InventoryLab) -> None:
    [machine], lab = await site.machines("kube-1"), site.home("ada")
    document = one_machine(site, machine)
    record = f"create the DNS record `{HOST}. A {machine.address}`"
    assert record in await deploy(lab, document)
    status, message = await lab.condition("HostCertificatesValid")
    assert (status, (await lab.condition("Ready"))[0]) == ("False", "True")
    assert record in message
    assert [step["id"] for step in await lab.plan()] == ["alpha/host-certificates"]

    document["components"].pop()
    await deploy(lab, document)
    assert await lab.condition("HostCertificatesValid") == ("True", "no host name needs one")
    assert await lab.plan() == []

    del document["components"][0]["acme"]
    assert "no longer renewed" in await deploy(lab, document)
    assert not machine.units.is_active("gondolier-acme")
    assert not machine.files.exists("/etc/kubernetes/acme/account.key")
    assert is_ready(await lab.component("alpha"))
    assert await lab.plan() == []


async def test_the_home_brings_back_a_certificate_that_is_newer_than_the_snapshot(site: InventoryLab) -> None:
    [machine], lab = await site.machines("kube-1"), site.home("ada")
    await deploy(lab, one_machine(site, machine))
    await machine.units.stop("gondolier-acme")
    await lab.backend.maintenance.maintain("site", lab.report, Retention())
    [snapshot] = (lab.home / "snapshots/site").iterdir()
    record = Record("account", {"host.crt": "newer", "host.key": "key"}, time.time(), time.time() + 86400)
    async with Cluster(yaml.safe_load(await lab.backend.kubeconfigs.text("site", "alpha")), "alpha") as cluster:
        await cluster.patch(RECORDS, secret_patch({certificate_name(str(ACME["directory"]), HOST): record}))
        point = await lab.backend.restores.restore_point(snapshot, lambda: asyncio.sleep(0, ""))
        assert (await consenting(partial(lab.backend.restores.restore, point, lab.report))).good, lab.report.texts
        while secret_value(await cluster.get(f"{SECRETS}/{HOST}"), "tls.crt") != b"newer":
            await asyncio.sleep(0.1)


async def test_a_dns_providers_secret_reaches_only_a_file_for_root_and_leaves_with_the_field(
    site: InventoryLab,
) -> None:
    [machine], lab = await site.machines("kube-1"), site.home("ada")
    document, file = one_machine(site, machine), "/etc/kubernetes/acme/dns.json"
    variables = {"CF_DNS_API_TOKEN": {"env": "HMAC"}, "CLOUDFLARE_TTL": 300}
    document["components"][0]["acme"] = ACME | {"dns": {"provider": "cloudflare", "variables": variables}}
    wildcard = {"port": 81, "scope": "public", "host": "*.example.invalid"}
    document["components"][1]["applications"] = [SITE | {"ports": [wildcard]}]
    assert "*.example.invalid: no certificate yet: the simulated authority finds no" in await deploy(lab, document)
    assert json.loads(machine.files.text(file)) == {"CF_DNS_API_TOKEN": KEY}
    assert (entry := machine.files.entry(file)) and entry.mode == 0o600
    assert KEY not in machine.files.text("/etc/kubernetes/acme/settings.json")

    await deploy(lab, one_machine(site, machine))
    assert not machine.files.exists(file)
