"""A backup changes nothing for the database, and brings all its instances back on new machines."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.kubernetes.cloudnative_pg.site import NAME, Site
from tests.kubernetes.lab import Lab, Wire
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.ledger_backups import Backup, restore
from tests.object_store import BUCKET, backups_field, store_running

pytestmark = pytest.mark.long

BALLAST = "create table ballast as select repeat(md5(n::text), 30) from generate_series(1, 100000) n"
"""100 MB, and as much in the log."""


def back_up(site: Site, ledger: Ledger, name: str) -> Backup:
    backup = Backup(site.lab.home / f"{name}.backup", frozenset(ledger.acknowledged))
    (passphrase := site.lab.home / "passphrase").write_text("open sesame")
    site.run("backup", NAME, str(backup.file), "--volumes", "--passphrase-file", str(passphrase))
    ledger.wait_for_writes()
    return backup


def roles(site: Site) -> object:
    """The primary, its timeline, and the containers of all instances."""
    status, pods = site.status(), site.instances().values()
    containers = {each["containerID"] for pod in pods for each in pod["status"]["containerStatuses"]}
    return status["currentPrimary"], status["timelineID"], containers


def test_a_backup_causes_no_failover(site: Site, ledger: Ledger) -> None:
    site.kubectl("exec", site.status()["currentPrimary"], "-c", "postgres", "--", "psql", "-c", BALLAST)
    before = roles(site)
    back_up(site, ledger, "first")
    site.check(ledger)
    assert roles(site) == before


def restore_elsewhere(site: Site, ledger: Ledger, backup: Backup, home: Path) -> None:
    passphrase = site.lab.home / "passphrase"
    site.lab.run("destroy", NAME, "--yes")
    site.lab = Lab(home, site.lab.registry)
    site.lab.configure()
    print(restore(site.lab, ledger, backup, passphrase))
    # A replica that was saved later than its primary would not get the rows that are written from now on.
    site.check(ledger)


def test_every_instance_comes_back_on_new_machines_in_another_home(site: Site, ledger: Ledger, tmp_path: Path) -> None:
    restore_elsewhere(site, ledger, back_up(site, ledger, "last"), tmp_path)


def test_every_instance_comes_back_from_a_backup_that_the_machines_wrote(site, ledger, store, tmp_path):
    folder, before = f"s3://{BUCKET}/{NAME}", roles(site)
    site.backups = backups_field(store, folder, site.lab.home, "open sesame")
    site.apply()
    site.run("deploy", NAME)
    rows = frozenset(ledger.acknowledged)
    site.run("backup", NAME)
    ledger.wait_for_writes()
    assert roles(site) == before
    restore_elsewhere(site, ledger, Backup(folder, rows), tmp_path)


@pytest.fixture
def store(site, tmp_path_factory, monkeypatch):
    wire = Wire()
    with store_running(tmp_path_factory.mktemp("store"), wire.registry_address, wire.namespace) as store:
        for name, value in store.variables.items():
            monkeypatch.setenv(name, value)
        yield store
