"""A real Docker host for all tests of this folder: an nspawn machine with Debian's Docker, images from a registry."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.machines.ssh.access import Access
from tests.kubernetes.lab import Lab, lab_running, obstacle
from tests.mirror.gate import DOCKER_IMAGES

ENVIRONMENT = "dock"
SUBNET = "10.79.0.0/24"
MACHINE = "10.79.0.11"

Document = dict[str, Any]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Everything here needs a real machine; where none can be, each test says why it does not run."""
    reason = obstacle()
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.docker)
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


class DockerLab(Lab):
    """The command line with one environment that has one Docker host, `box`."""

    def declare(self, *applications: Document, **fields: object) -> None:
        """Make these the host's applications in the draft; `fields` are the host's own."""
        host = {
            "kind": "DockerStandaloneHost",
            "name": "box",
            "registry": {"mirror": self.registry},
            "applications": list(applications),
            **fields,
        }
        provider = {"kind": "nspawn", "subnet": SUBNET}
        file = self.home / "dock.yaml"
        file.write_text(json.dumps({"environment": ENVIRONMENT, "provider": provider, "components": [host]}))
        self.run("apply", str(file))

    def deploy(self, *applications: Document, code: int = 0, **fields: object) -> str:
        """Declare and deploy; what the run printed."""
        self.declare(*applications, **fields)
        return self.run("deploy", ENVIRONMENT, code=code)

    def access(self, user: str) -> Access:
        """How the product reaches the machine as this user."""
        login = self.home / "keys" / ENVIRONMENT / "login"
        (host,) = (self.home / "keys" / ENVIRONMENT / "hosts").iterdir()
        public = subprocess.run(["ssh-keygen", "-y", "-f", host], capture_output=True, text=True, check=True).stdout
        return Access("box", MACHINE, 22, user, public.strip(), login)

    def on_machine(self, command: str, check: bool = True) -> str:
        return self.ssh(ENVIRONMENT, MACHINE, command, check)

    def ports(self, application: str) -> set[tuple[int, str]]:
        """The machine's ports that are forwarded to an application."""
        rows = self.json("endpoints", ENVIRONMENT)
        matching = (row for row in rows if row["application"] == application and row["scope"] == "cloud")
        return {(row["port"], row["protocol"]) for row in matching}


@pytest.fixture(scope="session")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[DockerLab]:
    with lab_running(DockerLab, tmp_path_factory.mktemp("home"), DOCKER_IMAGES) as running:
        yield running
