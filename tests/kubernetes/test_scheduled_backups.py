"""One machine with PostgreSQL under writes and a site with files is backed up without its operator, and lost.

The tests are one story: each finds the machine and the bucket as the one before left them.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.consent import accepting
from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.authority import Authority, authority_running
from tests.kubernetes.inventory_machines import Entry, cut_power, machines, power_on
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.probes import eventually
from tests.mirror import store as mirror
from tests.object_store import BUCKET, ObjectStore, store_running

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

WIRE = Wire("saved-registry", "savedreg0", "savedreg1", "10.78.19.1", "10.78.19.2")
OWNER, SUBNET, MEMORY, HOST = "saver", "10.139.0.0/24", "2G", "wiki.example.test"
FOLDER = f"s3://{BUCKET}/site"
PAGES, TABLES = "/var/lib/gondolier-volumes/*_pages", "/var/lib/gondolier-volumes/*_sql-*"
STATUS = "/var/lib/gondolier-backup/status.json"


@dataclass
class Site:
    """`machine` is the one that runs the environment; `folder` has the machines' disks and what the operator keeps."""

    folder: Path
    registry: str
    entries: dict[str, Entry]
    authority: Authority
    store: ObjectStore
    machine: str = "first"
    password: str = ""

    @property
    def address(self) -> str:
        return str(self.entries[self.machine]["address"])

    @property
    def passphrase(self) -> tuple[str, str]:
        return "--passphrase-file", str(self.folder / "passphrase")

    def home(self, name: str) -> Lab:
        """The operator's home of this name; at first, it is empty."""
        (self.folder / name).mkdir(exist_ok=True)
        (lab := Lab(self.folder / name, self.registry)).configure()
        return lab

    def write_document(self, lab: Lab) -> str:
        """The document of `init` for the present machine, with a database and a claim for the site's files."""
        file, key = lab.home / "site.yaml", str(self.entries[self.machine]["key_file"])
        settings = {"version": mirror.kubernetes(), "registry.mirror": self.registry, "backups.schedule": "'* * * * *'"}
        login = f"root@{self.address}", "--key-file", key, "--accept-new-host-keys"
        options = (f"--set={name}={value}" for name, value in settings.items())
        lab.run("init", *login, "--domain", HOST, "--backups", FOLDER, *self.passphrase, "-f", str(file), *options)
        declared = yaml.safe_load(file.read_text())
        cluster, web = declared["components"]
        cluster |= self.authority.fields
        pages = {"/usr/share/nginx/html": {"kind": "claim", "claim": "pages", "size": "1Gi"}}
        web["applications"][0] = {"name": "site", "image": "nginx:1.30", "volumes": pages} | {
            "ports": [{"port": 80, "scope": "public", "host": HOST}]
        }
        web["replicas"] = 1
        declared["components"].append(pod("sql", catalogued("postgresql", "postgresql")))
        file.write_text(json.dumps(declared))
        return str(file)

    def shell(self, command: str) -> str:
        return self.home("tests").shell(self.entries[self.machine], command)

    def database(self) -> Ledger:
        return Ledger(self.address, 5432, self.password)

    def rows(self) -> set[int]:
        return set(map(int, self.database().ask("select number from ledger").split()))

    def page(self) -> str:
        """Not `index.html`, which the tests' nginx writes at each start."""
        with suppress(OSError, HTTPException):
            return self.authority.fetch(HOST, self.address, "/page.html").strip()
        return ""

    def backups(self) -> list[dict[str, Any]]:
        """The complete backups, newest first, for somebody who has only the bucket and the passphrase."""
        listed = json.loads(self.home("visitor").run("backups", FOLDER, *self.passphrase, "--json") or "[]")
        return [backup for backup in listed if backup["clusters"] == ["alpha"] and backup["volumes"] == 2]

    def next_backup(self, what: str) -> dict[str, Any]:
        """Wait for a backup of a later time than now."""
        since = time.time()
        eventually(lambda: self._saved() > since, f"a backup {what}", 400)
        newest = self.backups()[0]
        assert newest["time"] > since
        print(f"a backup {what} came after {time.time() - since:.0f} s: {newest['file']}")
        return newest

    def _saved(self) -> float:
        return float(self.machine_status().get("saved", 0))

    def machine_status(self) -> dict[str, Any]:
        with suppress(subprocess.CalledProcessError):
            return dict(json.loads(self.shell(f"cat {STATUS}")))
        return {}


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp(OWNER)
    with (
        registry_running(WIRE) as registry,
        store_running(folder / "store", WIRE.registry_address, WIRE.namespace) as store,
        authority_running(Authority(folder / "pebble", wire=WIRE)) as authority,
        machines(OWNER, folder, SUBNET, ("first", "second"), MEMORY) as entries,
        pytest.MonkeyPatch.context() as patch,
    ):
        for name, value in store.variables.items():
            patch.setenv(name, value)
        yield (site := Site(folder, registry, entries, authority, store))
        if request.session.testsfailed:
            print(site.shell(f"journalctl -u gondolier-backup -n 80 --no-pager; cat {STATUS}; true"))


@pytest.fixture(scope="module")
def ledger(site: Site) -> Iterator[Ledger]:
    """The deployment, and a client that writes from then on. The operator's home is deleted afterwards."""
    site.authority.point(HOST, site.address)
    lab = site.home("laptop")
    print(lab.run("up", site.write_document(lab), "--yes"))
    site.password = (lab.home / "keys/site/secrets/sql/postgresql/POSTGRES_PASSWORD").read_text()
    site.shell(f"cd {PAGES} && echo first > page.html")
    shutil.rmtree(lab.home)
    with site.database() as writing:
        yield writing


def acknowledged_before(ledger: Ledger, moment: float) -> set[int]:
    return {number for number, time in zip(ledger.acknowledged, ledger.answered, strict=False) if time < moment}


@contextmanager
def store_away(site: Site) -> Iterator[None]:
    port = site.store.variables["AWS_ENDPOINT_URL"].rpartition(":")[2]
    nft, rule = ("ip", "netns", "exec", WIRE.namespace, "nft"), f"tcp dport {port} reject with tcp reset"
    rules = f"table inet away {{\nchain input {{\ntype filter hook input priority 0; {rule}\n}}\n}}\n"
    subprocess.run([*nft, "-f", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run([*nft, "delete", "table", "inet", "away"], check=True)


def test_the_machine_writes_backups_without_a_home(site: Site, ledger: Ledger) -> None:
    backup = site.next_backup("without a home")
    assert "verified" in site.home("visitor").run("backups", backup["file"], "--verify", *site.passphrase)
    passphrase = (site.folder / "passphrase").read_text().strip()
    assert site.shell(f"grep -rlF -- '{passphrase}' /etc /var/lib/gondolier-backup /usr/local/lib; true") == ""
    assert site.shell("find /etc/gondolier -name '*ca.key'") == ""
    assert ledger.missing() == set()


def test_a_killed_upload_stops_no_later_one(site: Site, ledger: Ledger) -> None:
    packs = f"{FOLDER.removeprefix(f's3://{BUCKET}/')}/site.restic/alpha"
    eventually(lambda: not site.machine_status()["running"], "the end of a backup", 200)
    before = len(site.store.keys(f"{packs}/data"))
    site.shell(f"cd {PAGES} && head -c 300M /dev/urandom > ../.film && mv ../.film film")
    eventually(lambda: len(site.store.keys(f"{packs}/data")) > before + 3, "a part of the upload", 200)
    site.shell("systemctl kill -s KILL gondolier-backup")
    assert site.store.keys(f"{packs}/locks"), "the upload had ended before it was killed"
    site.next_backup("after a killed upload")
    assert ledger.missing() == set()


def test_they_go_on_after_a_reboot(site: Site, ledger: Ledger) -> None:
    cut_power(OWNER, site.folder, SUBNET, "first")
    power_on(OWNER, site.folder, SUBNET, "first", MEMORY)
    site.next_backup("after a reboot")
    eventually(lambda: site.page() == "first", "the page", 400)
    assert ledger.missing() == set()


def test_they_go_on_after_the_store_was_away(site: Site, ledger: Ledger) -> None:
    with store_away(site):
        eventually(lambda: site.machine_status()["failure"], "a failed backup", 400)
        print(site.machine_status()["failure"])
        ledger.wait_for_writes()
    site.next_backup("after the store was away")
    assert ledger.missing() == set()


def test_a_dropped_table_comes_back_with_its_volume_alone(site: Site, ledger: Ledger) -> None:
    site.database().ask("create table invoices as select generate_series(1, 1000) as number")
    backup, lab = site.next_backup("with the table"), site.home("desktop")
    site.database().ask("drop table invoices")
    site.shell(f"cd {PAGES} && echo second > page.html")
    web = site.shell("crictl ps --quiet --name site")

    lab.run("import", FOLDER, *site.passphrase)
    losses = ("--accept-loss", "alpha/default/sql-postgresql")
    print(lab.run("restore", backup["file"], "--volume", "sql-postgresql", "--yes", *losses))

    assert site.database().ask("select count(*) from invoices").strip() == "1000"
    assert acknowledged_before(ledger, backup["time"]) <= site.rows()
    assert (site.page(), site.shell("crictl ps --quiet --name site")) == ("second", web)
    ledger.acknowledged[:], ledger.answered[:] = [], []


def test_one_command_brings_everything_back_on_another_machine(site: Site, ledger: Ledger) -> None:
    ledger.wait_for_writes()
    film = site.shell(f"cd {PAGES} && sha256sum film")
    site.next_backup("before the loss")
    cut_power(OWNER, site.folder, SUBNET, "first")
    shutil.rmtree(site.home("desktop").home)
    last, lab = site.backups()[0], site.home("borrowed")

    started = time.monotonic()
    assert "--document" in lab.run("restore", FOLDER, "--yes", *site.passphrase, code=4)
    print(f"the dead machine was reported after {time.monotonic() - started:.0f} s")
    site.machine, started = "second", time.monotonic()
    document = site.write_document(lab)
    print(
        report := accepting(lab.run, "restore", FOLDER, "--document", document, "--yes", *site.passphrase, timeout=1100)
    )
    print(f"restored in {time.monotonic() - started:.0f} s")

    assert "in no backup" not in lab.run("status", "site")
    records = report.partition("change these DNS records:")[2]
    assert f"`{HOST}. A {site.address}`\n  delete `{HOST}. AAAA`, if there is one" in records
    assert (site.page(), site.authority.orders()) == ("second", 1)
    assert (saved := acknowledged_before(ledger, last["time"])) and saved <= site.rows()
    assert site.shell(f"cd {PAGES} && sha256sum film") == film
    site.authority.point(HOST, site.address)
    assert lab.plan("site") == []
    site.next_backup("from the new machine")


def test_a_rehearsal_fails_for_a_volume_that_was_damaged_before_it_was_saved(site: Site, ledger: Ledger) -> None:
    lab, database = site.home("borrowed"), site.shell("crictl ps --quiet --name postgresql")
    print(lab.run("backups", FOLDER, "--rehearse"))
    assert "PostgreSQL started from the backup of" in lab.run("status", "site")

    site.shell(f"echo damaged > $(find {TABLES} -maxdepth 2 -name PG_VERSION)")
    backup = site.next_backup("of the damaged volume")
    assert "verified" in lab.run("backups", backup["file"], "--verify")
    print(report := lab.run("backups", FOLDER, "--rehearse", code=1))

    assert "not a valid data directory" in report
    assert site.shell("crictl ps --quiet --name postgresql") == database
    print(lab.run("status", "site", "--check", code=7))
