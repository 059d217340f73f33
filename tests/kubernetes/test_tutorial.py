"""The tutorial's blocks, one after another on real machines, judged by a visitor.

The tests are one story: each finds the machines as the one before left them.
"""

from __future__ import annotations

import json
import shlex
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.kubernetes.authority import Authority, authority_running
from tests.kubernetes.inventory_machines import Entry, cut_power, machines
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.miniflux_visitor import no_request_fails
from tests.kubernetes.reader import Reader
from tests.manual.pages import ROOT
from tests.mirror import miniflux_releases
from tests.mirror import store as mirror
from tests.object_store import BUCKET, ObjectStore, store_running
from tests.unit.compose.converting import require_compose

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

WIRE = Wire("tutor-registry", "tutorreg0", "tutorreg1", "10.78.83.1", "10.78.83.2")
OWNER, SUBNET, MEMORY, HOST = "learner", "10.183.0.0/24", "2G", "reader.example.test"
PAGE, DOCUMENT = "docs/start/tutorial.md", "site.yaml"

_COMMAND = """\
gondolier() {{
    case "$1 $2" in
        "init --add-to") ;;
        "init "*) set -- "$@" {settings} ;;
        "up "* | "restore "*) set -- "$@" --yes ;;
    esac
    {python} -m core "$@"
}}"""
"""The only additions to the page's commands: the lab's servers for `init`, and the answer to each question."""


@dataclass
class Site:
    """`home` is the reader's, and `disks` has those of the machines; the name leads to the machine at `address`."""

    reader: Reader
    home: Path
    disks: Path
    entries: dict[str, Entry]
    authority: Authority
    address: str = ""

    def point_name_to(self, machine: str) -> None:
        """For the authority, and for the reader's curl."""
        self.address = str(self.entries[machine]["address"])
        self.authority.point(HOST, self.address)
        (root := self.home / "root.crt").write_text(self.authority.root)
        (self.home / ".curlrc").write_text(
            f"silent\nfail\nnoproxy *\ncacert {root}\nresolve {HOST}:443:{self.address}\n"
        )

    def api(self, path: str, *words: str) -> Any:
        """The answer of Miniflux to its administrator."""
        password = (self.reader.folder / ".env").read_text().partition("ADMIN_PASSWORD=")[2].strip()
        request = ["curl", "--max-time", "60", "-u", f"admin:{password}", *words, f"https://{HOST}/v1/{path}"]
        return json.loads(subprocess.check_output(request, env=self.reader.variables))

    def add_category(self, title: str) -> None:
        """In place of a feed, which these machines could not fetch."""
        assert self.api("categories", "-d", json.dumps({"title": title}))["title"] == title

    def state(self) -> tuple[str, set[str]]:
        """The version that answers, and the categories that were added."""
        return self.api("version")["version"], {category["title"] for category in self.api("categories")} - {"All"}


def home_with_logins(home: Path, entries: dict[str, Entry]) -> Path:
    """That of somebody with a key in its usual place, who has logged in to the machines before."""
    (home / ".ssh").mkdir()
    shutil.copy(str(entries["first"]["key_file"]), home / ".ssh/id_ed25519")
    known = (f"{entry['address']} {entry['host_key']}\n" for entry in entries.values())
    (home / ".ssh/known_hosts").write_text("".join(known))
    return home


def reader_in(lab: Lab, entries: dict[str, Entry], authority: Authority, store: ObjectStore) -> Reader:
    fields = {"version": mirror.kubernetes(), "registry.mirror": lab.registry, **authority.fields}
    settings = shlex.join(f"--set={name}={json.dumps(value)}" for name, value in fields.items())
    examples = {
        "203.0.113.7": str(entries["first"]["address"]),
        "203.0.113.8": str(entries["second"]["address"]),
        "https://s3.example.org": store.variables["AWS_ENDPOINT_URL"],
        "YOUR_KEY": store.variables["AWS_ACCESS_KEY_ID"],
        "YOUR_SECRET": store.variables["AWS_SECRET_ACCESS_KEY"],
        "s3://vault": f"s3://{BUCKET}",
        "example.org": "example.test",
    }
    (folder := lab.home / "reader").mkdir()
    own = {"HOME": str(lab.home), "PYTHONPATH": str(ROOT), "AWS_CA_BUNDLE": store.variables["AWS_CA_BUNDLE"]}
    profile = _COMMAND.format(settings=settings, python=shlex.quote(sys.executable))
    return Reader(PAGE, folder, lab.environment | own, examples, profile)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    require_compose()
    folder = tmp_path_factory.mktemp(OWNER)
    with (
        registry_running(WIRE) as registry,
        store_running(folder / "store", WIRE.registry_address, WIRE.namespace) as store,
        authority_running(Authority(folder / "pebble", wire=WIRE)) as authority,
        machines(OWNER, folder, SUBNET, ("first", "second"), MEMORY) as entries,
    ):
        miniflux_releases.push_images(registry.removeprefix("http://"), WIRE.namespace)
        (lab := Lab(home_with_logins(tmp_path_factory.mktemp("home"), entries), registry)).configure()
        site = Site(reader_in(lab, entries, authority, store), lab.home, folder, entries, authority)
        site.point_name_to("first")
        yield site


def test_the_compose_file_becomes_a_document_without_its_passwords(site: Site) -> None:
    site.reader.save("compose.yaml")
    site.reader.run()
    site.reader.run()
    passwords = [line.partition("=")[2] for line in (site.reader.folder / ".env").read_text().splitlines()]
    written = site.reader.output + (site.reader.folder / DOCUMENT).read_text()
    assert [password in written for password in passwords] == [False, False]
    assert "left out" not in written


def test_it_answers_over_https_and_its_database_does_not(site: Site) -> None:
    site.reader.run()
    site.reader.compare()
    site.add_category("First")
    assert site.state() == ("2.3.5", {"First"})
    with pytest.raises(TimeoutError):
        socket.create_connection((site.address, 5432), 3)


def test_a_new_version_costs_no_request(site: Site) -> None:
    site.reader.edit(DOCUMENT)
    with no_request_fails(site.authority, HOST, site.address):
        site.reader.run()
    site.reader.compare()
    assert site.state() == ("2.3.6", {"First"})


def test_a_bad_one_costs_no_request(site: Site) -> None:
    site.reader.edit(DOCUMENT)
    with no_request_fails(site.authority, HOST, site.address):
        site.reader.run(code=1)
        site.reader.compare()
        site.reader.edit(DOCUMENT)
        site.reader.run()
    assert site.state() == ("2.3.6", {"First"})


def test_the_lost_machine_is_an_outage(site: Site) -> None:
    site.add_category("Saved")
    site.reader.run()
    site.add_category("Too late")
    cut_power(OWNER, site.disks, SUBNET, "first")
    site.reader.run(code=8)
    site.reader.compare()


def test_another_machine_gets_the_version_the_data_and_the_certificate(site: Site) -> None:
    site.reader.run()
    site.reader.edit(DOCUMENT)
    site.reader.run()
    site.reader.compare()
    site.point_name_to("second")
    site.reader.run()
    assert "in no backup" not in site.reader.output
    assert (site.state(), site.authority.orders()) == (("2.3.6", {"First", "Saved"}), 1)
    assert site.reader.unread == []
