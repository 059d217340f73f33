"""One application with jobs, in a pod and on a Docker host, and the ways to look at it from outside."""

from __future__ import annotations

import os
import pty
import select
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.home import Home

T = TypeVar("T")

PLACES = ("lab/web", "lab/box")
PATIENCE = 120.0


def job(name: str, script: str, **fields: Any) -> Part:
    return {"name": name, "entrypoint": ["sh", "-c"], "command": [script]} | fields


def migration(script: str = "echo applying $VERSION", **fields: Any) -> Part:
    return job("migrate", script, before_version=True, **fields)


def shop(version: str, *jobs: Part) -> str:
    """The application `site` in the pod web and on the host box."""

    def site(number: int) -> Part:
        env = {"VERSION": version, "PASSWORD": {"kind": "generated"}}
        fields = {"env": env, "files": {"/etc/shop/motd": f"welcome to {version}\n"}, "jobs": list(jobs)}
        return application("site", port(number), image=f"example.org/shop:{version}", **fields)

    return document(CLUSTER, pod("web", site(8081)), host(site(8091)))


def runs(home: Home, place: str, name: str) -> list[dict[str, Any]]:
    """The runs of a job, oldest first."""
    return [run for run in home.json("job-runs", place) if run["job"] == name]


def until(look: Callable[[], T]) -> T:
    """The first result that is true."""
    end = time.monotonic() + PATIENCE
    while not (result := look()):
        assert time.monotonic() < end, "it did not happen"
        time.sleep(0.2)
    return result


def piped(environ: Mapping[str, str], text: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a command with this input."""
    command = [sys.executable, "-m", "core", *arguments]
    return subprocess.run(command, env=environ, input=text, capture_output=True, text=True, check=False)


def at_terminal(environ: Mapping[str, str], typed: str, *arguments: str) -> tuple[int, str]:
    """Run a command on a terminal, and type at its first prompt. Returns its exit code and what the terminal shows."""
    ours, theirs = pty.openpty()
    command, shown = [sys.executable, "-m", "core", *arguments], b""
    with subprocess.Popen(command, env=environ, stdin=theirs, stdout=theirs, stderr=theirs) as process:
        while (ready := select.select([ours], [], [], 0.2)[0]) or process.poll() is None:
            shown += os.read(ours, 4096) if ready else b""
            if typed and b"# " in shown.rpartition(b"\n")[2]:
                os.write(ours, typed.encode())
                typed = ""
    os.close(ours)
    os.close(theirs)
    return process.returncode, shown.decode()
