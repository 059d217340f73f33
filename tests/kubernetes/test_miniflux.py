"""Miniflux from the catalogue on one machine: HTTPS, versions under steady requests, and its data from a backup.

The tests are one story: each finds the machine as the one before left it.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.kubernetes.authority import Authority, authority_running
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.miniflux_visitor import no_request_fails
from tests.kubernetes.probes import curl
from tests.mirror import store

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

WIRE = Wire("feeds-registry", "feedsreg0", "feedsreg1", "10.78.73.1", "10.78.73.2")
OWNER, SUBNET, MEMORY, HOST = "reader", "10.173.0.0/24", "2G", "feeds.example.test"


@dataclass(frozen=True)
class Site:
    """Environment `site` on its only machine."""

    lab: Lab
    machine: Entry
    authority: Authority

    @property
    def address(self) -> str:
        return str(self.machine["address"])

    @property
    def file(self) -> Path:
        return self.lab.home / "site.yaml"

    def init(self) -> None:
        login = f"root@{self.address}", "--key-file", str(self.machine["key_file"]), "--accept-new-host-keys"
        fields = {"version": store.kubernetes(), "registry.mirror": self.lab.registry, **self.authority.fields}
        settings = (f"--set={name}={json.dumps(value)}" for name, value in fields.items())
        self.lab.run("init", *login, f"--domain={HOST}", "--acme=a@example.test", "-f", str(self.file), *settings)

    def up(self, code: int = 0, **fields: Any) -> str:
        """Deploy the cluster of `init` with PostgreSQL, and two replicas of Miniflux with these fields."""
        declared = yaml.safe_load(self.file.read_text())
        database = {"name": "postgres", "catalogue": "postgresql", "parameters": {"scope": "internal"}}
        reader = {"name": "miniflux", "catalogue": "miniflux", "parameters": {"host": HOST, "database": "db/postgres"}}
        declared["components"][1:] = [
            {"kind": "KubernetesPod", "name": name, "cluster": "alpha", "applications": [application]}
            for name, application in (("db", database), ("feeds", reader | fields))
        ]
        self.file.write_text(json.dumps(declared))
        print(report := self.lab.run("up", str(self.file), "--yes", code=code))
        return report

    def kubectl(self, *words: str) -> str:
        (file := self.lab.home / "kubeconfig").write_text(self.lab.run("kubeconfig", "site/alpha"))
        return self.lab.kubectl(file, *words)

    def api(self, path: str, *words: str, password: str = "") -> Any:
        """The answer of Miniflux's API to its administrator; None if it refuses."""
        encoded = self.kubectl("get", "secret", "feeds-miniflux", "-o", "jsonpath={.data.ADMIN_PASSWORD}")
        (root := self.lab.home / "root.crt").write_text(self.authority.root)
        way = "--cacert", str(root), "--resolve", f"{HOST}:443:{self.address}", "--max-time", "20"
        login = f"admin:{password or base64.b64decode(encoded).decode()}"
        return json.loads(curl(*way, "-u", login, *words, f"https://{HOST}/v1/{path}") or "null")

    def add_category(self, title: str) -> None:
        assert self.api("categories", "-d", json.dumps({"title": title}))["title"] == title

    def categories(self) -> set[str]:
        return {category["title"] for category in self.api("categories")}


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp(OWNER)
    with (
        registry_running(WIRE) as registry,
        authority_running(Authority(folder / "pebble", wire=WIRE)) as authority,
        machines(OWNER, folder, SUBNET, ("only",), MEMORY) as entries,
    ):
        (lab := Lab(tmp_path_factory.mktemp("home"), registry)).configure()
        site = Site(lab, entries["only"], authority)
        authority.point(HOST, site.address)
        site.init()
        yield site


def test_it_answers_over_https_and_only_its_administrator_gets_in(site: Site) -> None:
    assert f"https://{HOST}" in site.up()
    assert site.api("me")["is_admin"]
    assert site.api("me", password="guessed") is None
    assert set(site.kubectl("get", "pods", "-l", "id=feeds", "-o", "jsonpath={..restartCount}").split()) == {"0"}
    assert "public" not in {row["scope"] for row in site.lab.json("endpoints", "site") if row["component"] == "db"}
    assert site.lab.plan("site") == []
    site.add_category("Before")


def test_a_version_with_files_and_a_user_costs_no_request(site: Site) -> None:
    (site.lab.home / "hello.sh").write_text("#!/bin/sh\necho hello\n")
    (key := site.lab.home / "key").write_text("open sesame\n")
    files = {"/opt/hello": {"source": "hello.sh", "mode": "0755"}, "/run/secrets/key": {"secret": {"file": str(key)}}}
    process: dict[str, Any] = {
        "user": "70:71",
        "capabilities": {"drop": ["ALL"], "add": ["KILL"]},
        "working_directory": "/tmp",
    }
    with no_request_fails(site.authority, HOST, site.address):
        site.up(files=files, shared_memory="96Mi", grace_period=45, **process)
    script = (
        "/opt/hello; cat /run/secrets/key; id -u; id -g; pwd; grep CapBnd /proc/1/status; grep /dev/shm /proc/mounts"
    )
    seen = site.kubectl("exec", "deployment/feeds", "--", "sh", "-c", script).splitlines()
    assert seen[:6] == ["hello", "open sesame", "70", "71", "/tmp", "CapBnd:\t0000000000000020"]
    assert "size=98304k" in seen[-1]


def test_a_mistyped_tag_costs_no_request(site: Site) -> None:
    with no_request_fails(site.authority, HOST, site.address):
        assert "miniflux:2.33" in site.up(code=1, image="miniflux/miniflux:2.33")
        site.up()
    assert "Before" in site.categories()


def test_its_data_comes_back_from_a_backup(site: Site) -> None:
    (passphrase := site.lab.home / "passphrase").write_text("open sesame")
    backup = str(site.lab.home / "site.backup"), "--passphrase-file", str(passphrase)
    site.lab.run("backup", "site", *backup, "--volumes")
    site.add_category("After")
    site.lab.run("restore", *backup, "--volume", "db-postgres", "--yes", "--accept-loss", "alpha/default/db-postgres")
    assert site.categories() & {"Before", "After"} == {"Before"}
    assert site.lab.plan("site") == []
