"""A home with the records of a deployed environment, and commands that run in it."""

from __future__ import annotations

import json
from pathlib import Path

from click.testing import CliRunner, Result

from core.cli.main import main
from core.store.keys import keys_directory, write_private
from core.store.lines import LineRecord
from core.store.machines import MachineRecord
from core.store.store import Store

HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGwSvGcCBNUVXZ2Gg1HkGkJp4Rj7Iu5c2vO0nXQ1X3bM"
MACHINE = {"address": "192.0.2.1", "key_file": "/nowhere/lab", "host_key": HOST_KEY}
CLUSTER = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}


def document(**provider: object) -> str:
    return json.dumps({"environment": "lab", "provider": provider, "components": [CLUSTER]})


DOCUMENT = document(kind="inventory", machines=[MACHINE])


def deployed(home: Path, text: str = DOCUMENT) -> None:
    """A home with an environment that has a history, a machine and keys."""
    with Store(home) as store:
        store.environments.ensure("other")
        store.deployments.begin("other", "deploy", DOCUMENT, "ada")
        store.environments.ensure("lab")
        entry = store.deployments.begin("lab", "deploy", text, "ada")
        store.lines.append([LineRecord(entry.id, 1, 1.0, "alpha", "info", "reached", "kube-1")])
        store.deployments.end(entry.id, "succeeded")
        store.machines.upsert(MachineRecord("lab", "alpha", "kube-1", "control-plane", 1, 1, "192.0.2.1"))
        store.values.set("lab", "alpha", "up", True)
        write_private(keys_directory(home, "lab") / "clusters/alpha/ca.key", b"the authority's key")


def run(*arguments: str) -> Result:
    return CliRunner().invoke(main, list(arguments))


SNAPSHOT = "alpha-20260102T030405Z-77.db.gz"
