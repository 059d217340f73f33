"""The database loses no row, and has no failover, while its machines are exchanged and rebooted."""

from __future__ import annotations

import pytest

from tests.kubernetes.cloudnative_pg.site import NAME, Site, database
from tests.kubernetes.ledger import Ledger

pytestmark = pytest.mark.long


def test_the_worker_of_the_primary_is_exchanged(site: Site, ledger: Ledger) -> None:
    primary, words = (
        site.status()["currentPrimary"],
        ("action", f"{NAME}/alpha/{site.node_of_primary()}", "replace-node"),
    )
    assert f"{NAME}/{primary} (budget ledger-primary), until its operator" in site.lab.run(*words, "--plan")
    assert [loss for step in site.lab.json(*words, "--plan") for loss in step["losses"]] == []
    site.run(*words)
    assert site.status()["currentPrimary"] != primary
    site.check(ledger)
    assert len({pod["spec"]["nodeName"] for pod in site.instances().values()}) == 3


def test_all_machines_are_rebooted(site: Site, ledger: Ledger) -> None:
    site.run("action", f"{NAME}/alpha", "reboot")
    assert site.ready() == 3
    site.check(ledger)


def test_the_plan_names_the_budget_of_a_lone_instance(site: Site, ledger: Ledger) -> None:
    site.others.append(database("lone", 1))
    site.apply()
    site.run("deploy", NAME)
    site.wait_until_healthy("lone", 1)
    node, uid = site.node_of_primary("lone"), site.instances("lone")["lone-1"]["metadata"]["uid"]
    for action in ("replace-node", "reboot"):
        words, cause = ("action", f"{NAME}/alpha/{node}", action), f"{NAME}/lone-1 (budget lone-primary)"
        assert cause in site.lab.run(*words, "--plan", code=None)
        assert cause in site.run(*words, code=4)
    assert not site.get("node", node)["spec"].get("unschedulable")
    assert site.instances("lone")["lone-1"]["metadata"]["uid"] == uid
    site.check(ledger)
