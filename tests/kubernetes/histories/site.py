"""A protected environment with PostgreSQL and its client, once in pods and once on a Docker host, and its operator."""

from __future__ import annotations

import itertools
import json
import re
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path

from tests.kubernetes.applications import Part, pod
from tests.kubernetes.histories.client import DATA, Client, client_application
from tests.kubernetes.histories.editions import push_edition
from tests.kubernetes.inventory_machines import Entry
from tests.kubernetes.lab import Lab, Wire, document

WIRE = Wire("years-registry", "yearsreg0", "yearsreg1", "10.78.61.1", "10.78.61.2")
NAME, CLUSTER, HOST = "site", "alpha", "box"
PLACES = (CLUSTER, HOST)
OTHER = {CLUSTER: HOST, HOST: CLUSTER}

Rows = Mapping[str, frozenset[str]]
"""By place."""

_ROLES = {CLUSTER: ["control-plane", "worker", "gateway"], HOST: ["docker-host"]}
_ACCEPTANCE = re.compile(r"--accept-loss ([\w/.:-]*\w)")


@dataclass(frozen=True, slots=True)
class Declared:
    """What the operator's file says, in both places. The database's pod has the name of its application."""

    claim: str = ""
    name: str = "db"
    tag: str = ""
    client_tag: str = "17"
    client_crashes: bool = False
    is_generated: bool = False


class Site:
    """`is_sound` holds while no check has failed, so that the next test can go on with the same databases."""

    def __init__(self, lab: Lab, machines: Mapping[str, Entry], files: Path) -> None:
        self.lab = lab
        self.declared = Declared()
        self.clients: dict[str, Client] = {}
        self.passwords: dict[str, str] = {}
        self.is_sound = False
        self._machines, self._files = machines, files
        self._numbers, self._writers = itertools.count(1), ExitStack()
        (files / "passphrase").write_text("open sesame")

    def begin(self, *, is_generated: bool) -> None:
        """Replace the databases with empty ones, under names that were never used."""
        self.stop_writing()
        self.new_passwords()
        number = next(self._numbers)
        self.declared = Declared(f"ledger{number}", f"db{number}", self.new_tag("latest"), is_generated=is_generated)
        self.follow(*self.up())
        for place, machine in self._machines.items():
            self.clients[place] = self._writers.enter_context(Client(str(machine["address"])))

    def stop_writing(self) -> None:
        self._writers.close()

    def new_passwords(self) -> dict[str, str]:
        """Put another password into the secret file of each place; returns the former ones."""
        former, self.passwords = self.passwords, {place: f"sesame-{next(self._numbers)}" for place in PLACES}
        for place, password in self.passwords.items():
            (self._files / place).write_text(f"{password}\n")
        return former

    def new_tag(self, tag: str = "") -> str:
        """Publish a new edition, by default as `17.EDITION`."""
        edition = next(self._numbers)
        push_edition(self.lab.registry, WIRE.namespace, edition, tag := tag or f"17.{edition}")
        return tag

    def up(self) -> tuple[str, ...]:
        """Write the file, and return the command that deploys it."""
        (file := self._files / "site.yaml").write_text(json.dumps(self._document()))
        return "up", str(file), "--yes"

    def ship(self, declared: Declared, code: int = 0) -> None:
        """Deploy a file. The operator takes back one that fails, without deploying again."""
        former, self.declared = self.declared, declared
        self.run(*self.up(), code=code)
        self.declared = former if code else declared

    def ship_new_edition(self) -> None:
        self.ship(replace(self.declared, tag=(tag := self.new_tag())))
        assert self.editions() == dict.fromkeys(PLACES, int(tag.removeprefix("17.")))

    def shell(self, place: str, command: str) -> None:
        self.lab.shell(self._machines[place], command)

    def target(self, place: str) -> str:
        return f"{NAME}/{self.declared.name}" if place == CLUSTER else f"{NAME}/{HOST}/{self.declared.name}"

    def volume(self, place: str) -> str:
        """The name of the volume, and of its loss."""
        return f"{CLUSTER}/default/{self.declared.claim}" if place == CLUSTER else f"{HOST}/{self.declared.claim}"

    def back_up(self) -> tuple[tuple[str, ...], Rows]:
        """Returns the command that restores the backup, and rows that it must have."""
        file, rows = str(self._files / f"{next(self._numbers)}.backup"), self.acknowledged()
        passphrase = "--passphrase-file", str(self._files / "passphrase")
        self.run("backup", NAME, file, "--volumes", *passphrase)
        return ("restore", file, "--yes", *passphrase), rows

    def run(self, *words: str, code: int = 0) -> str:
        status, report = self._run_until(words, lambda: False)
        assert status == code, f"gondolier {' '.join(words)}: {status}\n{report[-2000:]}"
        return report

    def follow(self, *words: str, may_lose: Collection[str] | None = None) -> list[str]:
        """Run a command, and accept the losses that it asks for; returns these. Until then, nothing is lost."""
        status, report = self._run_until(words, lambda: False)
        if status == 0:
            return []
        names = sorted(set(_ACCEPTANCE.findall(report)))
        assert names, report
        if may_lose is not None:
            assert {*names} <= {*may_lose}, report
            self.check()
        self.run(*words, *accepting(*names))
        return names

    def kill_once(self, words: Sequence[str], has_happened: Callable[[], bool]) -> None:
        """Kill a command with SIGKILL at a moment that a client can see, whatever the report calls it."""
        assert self._run_until(words, has_happened)[0] < 0, "the command ended before that moment"

    def _run_until(self, words: Sequence[str], is_killed: Callable[[], bool]) -> tuple[int, str]:
        started = time.monotonic()
        with self.lab.start(*words) as process, ThreadPoolExecutor(1) as reader:
            reading = reader.submit(process.communicate)
            try:
                while not reading.done() and not is_killed():
                    time.sleep(0.1)
            finally:
                process.kill()
            report = reading.result()[0]
        print(f"$ gondolier {' '.join(words)} -> {process.returncode}, {time.monotonic() - started:.0f} s\n{report}")
        return process.returncode, report

    def acknowledged(self) -> Rows:
        """The rows so far, with a new one."""
        for client in self.clients.values():
            client.write()
        return {place: frozenset(client.acknowledged) for place, client in self.clients.items()}

    def editions(self) -> dict[str, int]:
        return {place: client.edition() for place, client in self.clients.items()}

    def check(self) -> None:
        """Each client logs in, writes, and has its acknowledged rows."""
        self.acknowledged()
        assert {place: rows for place, client in self.clients.items() if (rows := client.missing())} == {}

    def check_went_back(self, place: str, kept: frozenset[str], given_up: frozenset[str]) -> None:
        """After an accepted loss, the data is the earlier one. `given_up` has a row that was written since."""
        client = self.clients[place]
        client.acknowledged = set(kept)
        assert not given_up <= client.rows(), f"the data of {place} has not gone back"
        self.check()

    def _document(self) -> Part:
        sizes = {"workers": {"count": 0}, "gateways": {"count": 0}}
        cluster = json.loads(document(self.lab.registry, addons={"metrics": False}, **sizes))["components"][0]
        database, client = self._applications(CLUSTER, {"component": self.declared.name})
        host = {"kind": "DockerStandaloneHost", "name": HOST, "registry": {"mirror": self.lab.registry}}
        host_with_applications = host | {"applications": self._applications(HOST, {})}
        machines = [machine | {"roles": _ROLES[place]} for place, machine in self._machines.items()]
        return {
            "environment": NAME,
            "protected": True,
            "provider": {"kind": "inventory", "machines": machines},
            "components": [cluster, pod(self.declared.name, database), pod("client", client), host_with_applications],
        }

    def _applications(self, place: str, component: Part) -> list[Part]:
        declared, secret = self.declared, {"kind": "secret", "file": str(self._files / place)}
        reference = {"application": declared.name} | component
        shared = {"kind": "shared", "variable": "POSTGRES_PASSWORD"} | reference
        database = {
            "name": declared.name,
            "image": f"postgres:{declared.tag}",
            "env": {"POSTGRES_PASSWORD": {"kind": "generated"} if declared.is_generated else secret},
            "ports": [{"port": 5432}],
            "volumes": {DATA: {"kind": "claim", "claim": declared.claim, "size": "1Gi"}},
            "probe": {"kind": "command", "command": ["pg_isready", "-U", "postgres", "-h", "127.0.0.1"], "period": 2},
            "grace_period": 5,
            "watch": 2,
        }
        address = {"kind": "connection", "port": 5432, "part": "host"} | reference
        client = client_application(address, shared if declared.is_generated else secret)
        crash = {"command": ["sh", "-c", "exit 1"]} if declared.client_crashes else {}
        return [database, client | {"image": f"postgres:{declared.client_tag}"} | crash]


def accepting(*names: str) -> list[str]:
    return [word for name in names for word in ("--accept-loss", name)]
