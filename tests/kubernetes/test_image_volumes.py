"""PostgreSQL, whose image declares a volume, keeps its rows in a cluster and on a Docker host that 0.5.0 has deployed.

The tests are one story. `below` has a claim one level above the image's volume, and `bare` has none.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, replace
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import Part, pod
from tests.kubernetes.lab import Lab, document, lab_running
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.probes import eventually
from tests.last_release import unpack_last_release
from tests.mirror.gate import STORY_IMAGES

pytestmark = pytest.mark.long

NAME, DATA, RELEASE = "kept", "/var/lib/postgresql/data", "5b51b0e8"
PORTS = {"below": 15432, "bare": 25432, "fresh": 35432}


def database(name: str, path: str = "", **fields: Any) -> Part:
    return {
        "name": name,
        "image": "postgres:17",
        "env": {"POSTGRES_PASSWORD": "sesame"} | fields.pop("env", {}),
        "ports": [{"port": 5432, "scope": "public", "published": PORTS[name]}],
        "volumes": {path: {"kind": "claim", "claim": name, "size": "1Gi"}} if path else {},
        "probe": {"kind": "command", "command": ["pg_isready", "-U", "postgres", "-h", "127.0.0.1"], "period": 1},
        "grace_period": 5,
        "watch": 2,
    } | fields


def above(name: str, **fields: Any) -> Part:
    """Its file moves into a Secret, which makes a new version; that would be refused for `bare`."""
    return database(name, "/var/lib/postgresql", files={"/etc/motd": f"{name}\n"}, **fields)


@dataclass
class Site:
    """The environment, with a client that writes to each database."""

    lab: Lab
    stack: ExitStack
    ledgers: dict[tuple[str, str], Ledger]

    def declare(self, *applications: Part) -> None:
        """Make the draft have each application in a pod, and on the Docker host."""
        sizes = {"workers": {"count": 0}, "gateways": {"count": 0}}
        declared = json.loads(document(self.lab.registry, addons={"metrics": False}, **sizes))
        box = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": self.lab.registry}}
        declared["components"][1:] = [
            *(pod(each["name"], each) for each in applications),
            box | {"applications": applications},
        ]
        (file := self.lab.home / "kept.yaml").write_text(json.dumps(declared | {"environment": NAME}))
        self.lab.run("apply", str(file))

    def start_writing(self, *names: str) -> None:
        for row in self.lab.json("endpoints", NAME):
            if row["scope"] == "public" and row["application"] in names:
                ledger = self.stack.enter_context(Ledger(row["address"], row["port"], "sesame"))
                ledger.wait_for_writes()
                self.ledgers[row["component"], row["application"]] = ledger

    def missing_rows(self) -> dict[tuple[str, str], set[int]]:
        return {place: rows for place, ledger in self.ledgers.items() if (rows := ledger.missing())}

    def back_up(self, name: str) -> list[str]:
        """Write a backup with volumes, and return what it leaves out."""
        (passphrase := self.lab.home / "passphrase").write_text("open sesame")
        arguments = NAME, str(self.lab.home / name), "--volumes", "--passphrase-file", str(passphrase)
        return sorted(self.lab.json("backup", *arguments)["omitted"])

    def on(self, component: str, command: str) -> str:
        return self.lab.ssh(NAME, self.lab.component(NAME, component)["nodes"][0]["address"], command)


@pytest.fixture(scope="module")
def kept(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    variables = unpack_last_release(tmp_path_factory.mktemp("released"), RELEASE)
    with lab_running(Lab, tmp_path_factory.mktemp("home"), STORY_IMAGES) as lab, ExitStack() as stack:
        former = replace(lab, enter=("env", *(f"{name}={value}" for name, value in variables.items())))
        site = Site(former, stack, {})
        site.declare(above("below"), database("bare"))
        former.run("deploy", NAME, timeout=1200)
        site.start_writing("below", "bare")
        assert len(site.ledgers) == 4
        yield replace(site, lab=lab)


def test_status_and_backups_name_the_data(kept: Site) -> None:
    print(text := kept.lab.run("status", NAME))
    assert text.startswith(f"{NAME}  degraded") and text.count("in no backup: it is an anonymous volume") == 4
    assert kept.back_up("before") == [
        f"{site}/{name}:{DATA}" for site in ("alpha", "box") for name in ("bare", "below")
    ]


def test_what_would_discard_data_is_refused(kept: Site) -> None:
    for place, action in (("bare", "recreate-pod"), ("alpha", "reboot"), ("box/bare", "recreate-containers")):
        assert f"bare:{DATA}" in kept.lab.run("action", f"{NAME}/{place}", action, code=4)
    kept.declare(above("below"), database("bare", env={"TZ": "UTC"}))
    refusals = [step["trouble"] for step in kept.lab.plan(NAME) if step["trouble"]]
    assert [f"{DATA}: {{kind: claim" in text for text in refusals] == [True, True]
    assert kept.missing_rows() == {}


def test_the_data_moves_into_its_claim_through_killed_runs(kept: Site) -> None:
    kept.declare(above("below"), database("bare"))
    kept.lab.kill_when(("deploy", NAME), "container below stopped while its data is moved")
    kept.lab.kill_when(("deploy", NAME), "pod below stopped while its data is moved")
    print(kept.lab.run("deploy", NAME))
    assert (kept.missing_rows(), kept.lab.plan(NAME)) == ({}, [])
    assert kept.on("box", "docker exec below cat /etc/motd") == "below\n"
    assert kept.back_up("between") == [f"{site}/bare:{DATA}" for site in ("alpha", "box")]


def test_a_new_claim_gets_the_data(kept: Site) -> None:
    kept.declare(above("below"), database("bare", DATA, env={"TZ": "UTC"}), above("fresh"))
    print(kept.lab.run("deploy", NAME))
    assert (kept.missing_rows(), kept.lab.plan(NAME)) == ({}, [])
    kept.start_writing("fresh")
    assert kept.lab.json("status", NAME)["health"] == "well"


def test_the_rows_survive_restarts_changes_and_reboots(kept: Site) -> None:
    for place, action in (*((name, "recreate-pod") for name in PORTS), ("box", "recreate-containers")):
        kept.lab.run("action", f"{NAME}/{place}", action)
    zone = {"TZ": "Europe/Rome"}
    kept.declare(above("below", env=zone), database("bare", DATA, env=zone), above("fresh", env=zone))
    kept.lab.run("deploy", NAME)
    for component in ("alpha", "box"):
        kept.lab.run("action", f"{NAME}/{component}", "reboot")
    assert kept.missing_rows() == {}


def test_a_backup_has_the_rows(kept: Site) -> None:
    saved = {place: set(ledger.acknowledged) for place, ledger in kept.ledgers.items()}
    assert kept.back_up("after") == []
    for ledger in kept.ledgers.values():
        ledger.ask("delete from ledger")
    home = kept.lab.home
    accepting(kept.lab.run, "restore", str(home / "after"), "--yes", "--passphrase-file", str(home / "passphrase"))
    assert {place: rows & saved[place] for place, rows in kept.missing_rows().items() if rows & saved[place]} == {}
    eventually(lambda: kept.lab.json("status", NAME)["health"] == "well", "the health is well", 120)
