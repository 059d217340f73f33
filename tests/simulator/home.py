"""Runs the command line in a separate home directory with its own simulator."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.simulator.forking import run_forked


class Home:
    """A home directory, used through commands."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.report = ""
        # An installed program is compiled once, not at each of its starts.
        self.environ = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"} | {
            "GONDOLIER_HOME": str(path),
            "GONDOLIER_CONFIG": str(path / "config.toml"),
            "GONDOLIER_CACHE": str(path / "cache"),
        }

    def run(self, *arguments: str, status: int = 0) -> str:
        """Run a command and return its output; asserts the expected exit code."""
        with tempfile.NamedTemporaryFile() as file:
            code = run_forked(arguments, self.environ, Path(file.name), Path(file.name))
            output = Path(file.name).read_text(encoding="utf-8")
        assert code == status, f"{' '.join(arguments)} ended with {code}:\n{output}"
        return output

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        """Start a command in a new interpreter."""
        return subprocess.Popen(
            [sys.executable, "-m", "core", *arguments],
            env=self.environ,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def seconds(self, *arguments: str) -> float:
        """How long a command takes in a new interpreter; `run` would leave out its start and its imports."""
        started = time.perf_counter()
        with self.start(*arguments) as process:
            output, _ = process.communicate()
        assert process.returncode == 0, output
        return time.perf_counter() - started

    def json(self, *arguments: str) -> Any:
        """The JSON that a command prints."""
        return json.loads(self.run(*arguments, "--json"))

    def apply(self, document: str) -> None:
        """Save a document as a draft."""
        file = self.path / "document.yaml"
        file.write_text(document)
        self.run("apply", str(file))


@contextmanager
def home_at(path: Path) -> Iterator[Home]:
    """A home directory whose simulator is stopped at the end of the block."""
    path.mkdir(parents=True, exist_ok=True)
    home = Home(path)
    try:
        yield home
    finally:
        home.run("simulator", "stop", "--force")


def document(workers: int = 2, gateways: int = 1, replicas: int = 2) -> str:
    """A document for environment lab, with cluster alpha and pod web."""
    return f"""\
environment: lab
provider: {{kind: simulated}}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "1.36"
    workers: {{count: {workers}, max: {workers + 2}}}
    gateways: {{count: {gateways}, max: {gateways + 1}}}
    network: calico
  - kind: KubernetesPod
    name: web
    cluster: alpha
    replicas: {replicas}
    applications:
      - {{name: site, image: "nginx:1.29", ports: [{{port: 80, scope: public}}]}}
"""
