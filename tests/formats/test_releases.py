"""The home, export, backup and snapshots of each earlier release open whole, and its environments go on."""

from __future__ import annotations

import os
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest
from cryptography import x509

from core.store.machines import MachineRecord
from core.store.store import Store
from core.support.tar import tarfile
from tests.consent import accepting
from tests.simulator.home import Home, home_at

SAMPLES = Path(__file__).parent
RELEASES = sorted(file.parent.name for file in SAMPLES.glob("*/home.tar.xz"))
WITH_BACKUPS = [release for release in RELEASES if release != "7b82b95"]
PASSPHRASE = "sample-passphrase"
GREETING = "Grüße, 你好"
"""A text in the first document of `shop`."""

pytestmark = pytest.mark.timeout(600)


@pytest.fixture
def home(release: str, tmp_path: Path) -> Iterator[Home]:
    with tarfile.open(SAMPLES / release / "home.tar.xz") as archive:
        archive.extractall(tmp_path, filter="tar")
    with home_at(tmp_path / "home") as stored:
        stored.environ |= {"GONDOLIER_CONFIG": str(tmp_path / "cfg/config.toml"), "GONDOLIER_PASSPHRASE": PASSPHRASE}
        yield stored


def endpoints(home: Home) -> set[tuple[str, str, int, str]]:
    return {(row["application"], row["address"], row["port"], row["scope"]) for row in home.json("endpoints", "shop")}


def machines(home: Home) -> list[MachineRecord]:
    with Store(home.path) as store:
        return store.machines.list("shop")


def key_files(home: Home) -> dict[str, bytes]:
    """The login key and the keys of the authorities."""
    keys = home.path / "keys/shop"
    return {os.path.relpath(file, keys): file.read_bytes() for file in (keys / "login", *keys.rglob("*ca.key"))}


def renew_if_expired(home: Home) -> None:
    """A sample ages like any home: after a year, it needs `maintain` before an upgrade."""
    certificate = x509.load_pem_x509_certificate((home.path / "keys/shop/clusters/alpha/admin.crt").read_bytes())
    if certificate.not_valid_after_utc <= datetime.now(UTC):
        home.run("maintain", "shop")


def assert_has_its_history(home: Home) -> None:
    assert len(home.json("history", "shop")) >= 3
    assert GREETING in home.run("history", "shop", "1")


def assert_is_ready(home: Home) -> None:
    components = {component["name"]: component for component in home.json("status", "shop")["components"]}
    assert components.keys() >= {"alpha", "web", "data", "box"}
    assert components["web"]["ready_replicas"] == 3


def test_every_release_has_a_sample() -> None:
    assert {"7b82b95", "63fde73", "a26bdbe5", "9f08f652", "8101a9a2"} <= set(RELEASES)


@pytest.mark.parametrize("release", RELEASES)
def test_a_home_opens_and_its_environment_is_deployed_again_on_the_same_machines(home: Home) -> None:
    assert {row["environment"] for row in home.json("environments")} == {"demo", "shop"}
    assert_has_its_history(home)
    assert "environment: shop" in home.run("drafts", "shop", "root")
    assert len(home.json("journal")) >= 5
    assert "read-only" in home.run("deploy", "demo", status=4)
    # Its Redis is from the catalogue and has no `scope`, which once made it public.
    closed = {row for row in endpoints(home) if row[0] == "cache" and row[3] in ("cloud", "public")}
    before = endpoints(home) - closed, key_files(home), machines(home)

    renew_if_expired(home)
    home.apply(home.json("history", "shop", "3")["document"])
    home.run("deploy", "shop")

    assert (endpoints(home), key_files(home), machines(home)) == before
    assert all(before)
    assert_is_ready(home)
    assert home.json("plan", "shop") == []


@pytest.mark.parametrize("release", WITH_BACKUPS)
def test_a_snapshot_and_a_backup_are_restored(home: Home) -> None:
    snapshot = min((home.path / "snapshots/shop").glob("*.db.gz"))
    for file in (snapshot, home.path.parent / "shop.backup"):
        accepting(home.run, "restore", str(file), "--yes")
        assert_is_ready(home)


@pytest.mark.parametrize("release", WITH_BACKUPS)
def test_an_export_brings_an_abandoned_environment_back(home: Home) -> None:
    before = endpoints(home), key_files(home), machines(home)
    home.run("abandon", "shop")
    assert machines(home) == []

    home.run("import", str(home.path.parent / "shop.export"))

    assert (endpoints(home), key_files(home), machines(home)) == before
    assert_has_its_history(home)
