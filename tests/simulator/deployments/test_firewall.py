"""What plans say of a firewall, and that it follows the machines. `tests/firewall` shows what its rules do."""

from __future__ import annotations

import json
from typing import Any

import pytest

from core.cluster.firewall.rules import NAME, read_open_ports
from core.cluster.firewall.tables import PROGRAM, table_path
from core.simulator.addresses import SSH_PORT
from tests.simulator.applications.documents import application, pod
from tests.simulator.deployments.inventory_site import Site, site

__all__ = ["site"]

pytestmark = pytest.mark.asyncio(loop_scope="module")

OFFICE = "203.0.113.0/24"
PORTS = [{"port": 8080, "scope": "public"}, {"port": 8081, "scope": "cloud"}, {"port": 8082, "scope": "public"}]
FIREWALL = {"api": [OFFICE], "ports": [{"port": 8082, "sources": [OFFICE]}]}


async def deploy(site: Site, **fields: object) -> tuple[set[tuple[Any, ...]], list[str]]:
    """Deploy the site with these fields; returns what the plan opened, and its warnings."""
    document = json.loads(site.document()) | fields
    document["components"].append(pod("shop", application("main", ports=PORTS)))
    await site.lab.backend.documents.apply(json.dumps(document), "site.yaml")
    steps = await site.lab.plan()
    outcome = await site.lab.deploy()
    assert outcome.good, "\n".join([*site.lab.report.texts, outcome.message])
    assert await site.lab.plan() == []
    opened = {(each["what"], each["port"], *each["sources"]) for step in steps for each in step["opens"]}
    return opened, [text for step in steps for text in step["advice"]]


def table(site: Site, host: str) -> str:
    return site.hosts[host][0].files.text(table_path(NAME))


async def test_the_plan_names_what_opens_and_each_role_gets_its_ports(site: Site) -> None:
    opened, warnings = await deploy(site, firewall=FIREWALL)
    assert opened == {
        ("firewall.ports", 8082, "environment", OFFICE),
        ("shop/main", 8080, "anywhere"),
        ("shop/main", 8081, "environment"),
        ("shop/main", 8082, "environment", OFFICE),
    }
    assert not [text for text in warnings if "firewall" in text]
    ports = {host: [row.first for row in read_open_ports(table(site, host))] for host in site.hosts}
    assert ports == {"one": [8082, SSH_PORT, 6443], "two": [8082, SSH_PORT], "three": [8082, SSH_PORT, 8080, 8081]}


async def test_a_machine_is_admitted_when_it_joins_and_shut_out_when_it_has_left(site: Site) -> None:
    new, site.workers = await site.add("four", "kube-3"), {"count": 2, "max": 4}
    await deploy(site, firewall=FIREWALL)
    assert all(table(site, host) for host in site.hosts)
    with_it = table(site, "one")
    site.workers = {"count": 1, "max": 4}
    await deploy(site, firewall=FIREWALL)
    assert table(site, "one") != with_it and new.address not in table(site, "one")
    assert not new.files.exists(table_path(NAME)) and not new.files.exists(PROGRAM)


async def test_wider_and_narrower_rules_and_their_removal_are_in_the_plan(site: Site) -> None:
    opened, _ = await deploy(site, firewall={"api": [OFFICE], "cloud": [OFFICE], "ssh": [OFFICE]})
    assert opened == {("shop/main", 8081, OFFICE), ("shop/main", 8082, "anywhere")}
    opened, _ = await deploy(site, firewall=False)
    assert opened == {("every port of alpha", None, "anywhere")}
    assert not any(table(site, host) for host in site.hosts)
