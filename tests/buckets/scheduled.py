"""An environment on simulated machines that write their backups to a real store, with real restic."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from tests.object_store import BUCKET, ObjectStore, backups_field
from tests.simulator.histories.canaries import FILES, LEDGER, UPLOADS, Canary, exchange
from tests.simulator.histories.documents import RELEASE, Object, first_document, generate_passwords
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.home import Home, home_at

needs_restic = pytest.mark.skipif(shutil.which("restic") is None, reason="restic is not installed: .ci/setup")

PASSPHRASE = "open sesame"


class Computer:
    """An operator's home, whose commands have no AWS variables and no passphrase unless they are given."""

    def __init__(self, directory: Path, home: Home) -> None:
        self.directory, self.home = directory, home
        home.environ = {name: value for name, value in home.environ.items() if not name.startswith("AWS_")}

    def run(self, line: str, status: int = 0) -> str:
        return self.home.run(*line.split(), status=status)

    def give(self, store: ObjectStore, passphrase: str = PASSPHRASE) -> None:
        """All that an operator has after the loss of the home."""
        self.home.environ |= store.variables | ({"GONDOLIER_PASSPHRASE": passphrase} if passphrase else {})

    def deploy(self, document: Object) -> str:
        self.home.apply(yaml.safe_dump(document))
        return self.run("deploy lab")

    def back_up(self) -> str:
        """Have the machines write a backup; returns its name."""
        return str(re.findall(r"s3://\S+Z", self.run("backup lab"))[-1])

    def write(self, value: str, *canaries: Canary) -> set[str]:
        """Write to volumes or the Secret, and return what they had."""
        sandbox = Sandbox(self.directory)
        values = dict.fromkeys(canaries or (LEDGER, FILES, UPLOADS), value)
        return set(exchange(sandbox, sandbox.document(draft=False) or {}, values).values())

    def conditions(self) -> dict[str, str]:
        return {each["type"]: each["status"] for each in self.home.json("status", "lab")["conditions"]}


@contextmanager
def computer_at(directory: Path) -> Iterator[Computer]:
    with home_at(directory / "home") as home:
        yield Computer(directory, home)


def scheduled_document(store: ObjectStore, folder: str, secrets: Path) -> Object:
    """A cluster with two claims and a Docker host with a volume and a host path; its files are put into `secrets`."""
    generate_passwords(document := first_document())
    document["components"] = [part for part in document["components"] if part["kind"] != RELEASE]
    del document["components"][0]["pools"]
    return document | {"backups": backups_field(store, f"s3://{BUCKET}/{folder}", secrets, PASSPHRASE)}
