"""PostgreSQL under writes loses no acknowledged row to a change, a new worker, a new key, restores and a destruction.

The tests are one story: each finds the cluster as the one before left it.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.lab import Lab, document
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.ledger_backups import Backup, back_up, check, kubectl, restore

pytestmark = pytest.mark.long

SUBNET = "10.88.0.0/24"


def deploy(lab: Lab, **fields: Any) -> None:
    """Deploy environment `years`: two workers, and PostgreSQL with these fields."""
    declared = json.loads(document(lab.registry)) | {"environment": "years"}
    declared["provider"]["subnet"] = SUBNET
    database = pod("sql", catalogued("postgresql", "postgresql", **fields))
    del database["replicas"]
    declared["components"][1] = database
    file = lab.home / "years.yaml"
    file.write_text(json.dumps(declared))
    lab.run("apply", str(file))
    lab.run("deploy", "years")


@pytest.fixture(scope="module")
def years(lab: Lab) -> Iterator[Lab]:
    (lab.home / "passphrase").write_text("open sesame")
    deploy(lab)
    kubectl(lab, "create", "secret", "generic", "till", "--from-literal=code=4711")
    yield lab
    lab.run("destroy", "years", "--yes", code=None)


@pytest.fixture(scope="module")
def ledger(years: Lab) -> Iterator[Ledger]:
    endpoint = next(endpoint for endpoint in years.json("endpoints", "years") if endpoint["scope"] == "public")
    password = (years.home / "keys/years/secrets/sql/postgresql/POSTGRES_PASSWORD").read_text()
    with Ledger(endpoint["address"], endpoint["port"], password) as writing:
        writing.wait_for_writes()
        yield writing


@pytest.fixture(scope="module")
def older(years: Lab, ledger: Ledger) -> Backup:
    """From before everything that the tests do."""
    return back_up(years, ledger, "older")


def check_older_database(lab: Lab, ledger: Ledger, report: str) -> None:
    """It runs as it was before its change, until a deployment makes that again."""
    assert ledger.missing() == set()
    assert "left to `gondolier deploy years`: Deployment sql" in report
    assert [step["id"] for step in lab.plan("years")] == ["sql/workload"]
    lab.run("deploy", "years")
    check(lab, ledger)


def worker_of(lab: Lab) -> str:
    """The node of the database's only pod."""
    (instance,) = lab.component("years", "sql")["instances"]
    return str(instance["node"])


@pytest.mark.usefixtures("older")
def test_a_changed_database_ends_before_its_successor_starts(years: Lab, ledger: Ledger) -> None:
    deploy(years, env={"TZ": "UTC", "PRICE": "pa$$word"})
    check(years, ledger)
    assert "database system was shut down at" in kubectl(years, "logs", "deployment/sql")
    assert kubectl(years, "exec", "deployment/sql", "--", "sh", "-c", 'echo "$PRICE"') == "pa$$word\n"


def test_its_data_leaves_a_worker_that_is_replaced(years: Lab, ledger: Ledger) -> None:
    words = ("action", f"years/alpha/{worker_of(years)}", "replace-node")
    assert [loss for step in years.json(*words, "--plan") for loss in step["losses"]] == []
    years.run(*words)
    check(years, ledger)


def test_an_older_snapshot_restores_after_a_new_key(years: Lab, ledger: Ledger) -> None:
    """It has the claim on the replaced worker, where no database may start on an empty directory."""
    oldest = min((years.home / "snapshots" / "years").glob("*.db.gz"))
    years.run("rotate", "years", "encryption-key")
    check(years, ledger)
    report = accepting(years.run, "restore", str(oldest), "--yes")
    assert "where its data is" in report
    assert ".before-" not in report
    check_older_database(years, ledger, report)


def test_an_older_backup_restores_with_its_volume(years: Lab, ledger: Ledger, older: Backup) -> None:
    """Its volume was on the worker that is gone, and its Secrets have the former key."""
    check_older_database(years, ledger, restore(years, ledger, older, years.home / "passphrase"))


def test_everything_is_destroyed_and_comes_back_in_another_home(years: Lab, ledger: Ledger, tmp_path: Path) -> None:
    backup = back_up(years, ledger, "last")
    years.run("destroy", "years", "--yes")
    elsewhere = Lab(tmp_path, years.registry)
    elsewhere.configure()
    try:
        restore(elsewhere, ledger, backup, years.home / "passphrase")
        check(elsewhere, ledger)
    finally:
        elsewhere.run("destroy", "years", "--yes", code=None)
