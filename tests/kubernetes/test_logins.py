"""A cluster on machines without root logins: a sudo password, an encrypted key and a jump host."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, document, public_url
from tests.kubernetes.metrics import check_metrics
from tests.kubernetes.probes import fetch
from tests.kubernetes.sudo_user import PASSPHRASE, PASSWORD, add_ada

pytestmark = pytest.mark.long

SUBNET = "10.82.0.0/24"


@pytest.fixture(scope="module")
def people(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Entry]]:
    """Machines with a user ada, whom sudo asks for a password; the others are reached through the first."""
    home = tmp_path_factory.mktemp("people")
    with machines("people", home, SUBNET, ("one", "two", "three")) as entries:
        for entry in entries.values():
            add_ada(lab, entry)
        yield [_login(entry, home) for entry in entries.values()]


def _login(entry: Entry, home: Path) -> Entry:
    locked = home / "locked"
    if not locked.exists():
        locked.write_bytes(Path(str(entry["key_file"])).read_bytes())
        locked.chmod(0o600)
        subprocess.run(["ssh-keygen", "-q", "-p", "-P", "", "-N", PASSPHRASE, "-f", locked], check=True)
        (home / "password").write_text(f"{PASSWORD}\n", encoding="utf-8")
        (home / "passphrase").write_text(f"{PASSPHRASE}\n", encoding="utf-8")
    secrets = {"passphrase": {"file": f"{home}/passphrase"}, "sudo_password": {"file": f"{home}/password"}}
    jump = {} if entry["name"] == "one" else {"jump": "one"}
    return entry | secrets | jump | {"user": "ada", "key_file": str(locked)}


def test_a_cluster_is_deployed_without_root_logins(lab: Lab, people: list[Entry]) -> None:
    sizes = {"workers": {"count": 1, "max": 1}, "gateways": {"count": 1, "max": 1}}
    api = {"names": ["api.example.org"], "pod_security": "baseline"}
    declaration = json.loads(document(lab.registry, **sizes, network="flannel", expose_metrics=True, api=api))
    file = lab.home / "people.yaml"
    file.write_text(
        json.dumps(declaration | {"environment": "people", "provider": {"kind": "inventory", "machines": people}})
    )
    lab.run("apply", str(file))
    lab.run("deploy", "people")
    assert "web-" in fetch(public_url(lab.json("endpoints", "people")))
    assert lab.plan("people") == []
    assert "https://api.example.org:6443" in lab.run("kubeconfig", "people/alpha")
    check_metrics(lab, "people/alpha", str(people[0]["address"]))
    logs = "".join(path.read_text(encoding="utf-8", errors="replace") for path in (lab.home / "logs").glob("*"))
    assert PASSWORD not in logs
    assert PASSPHRASE not in logs
    lab.run("destroy", "people", "--yes")
