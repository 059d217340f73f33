"""Runs a real HAProxy with the agent's configuration."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.unit.agent.conftest import PATIENCE, Agent, until


@contextmanager
def running_haproxy(agent: Agent) -> Iterator[subprocess.Popen[bytes]]:
    """HAProxy's master with the agent's file; the agent reloads it as systemd would."""
    # A socket's path has at most 107 characters.
    place = Path(tempfile.mkdtemp(prefix="gateway"))
    agent.settings |= {
        "haproxy_socket": f"{place}/admin.sock",
        "retirement": 0,
        "haproxy_check": ["haproxy", "-c", "-q", "-f"],
        "haproxy_reload": ["sh", "-c", f"kill -USR2 $(cat {place}/pid)"],
        "sockets": ["/proc/net/tcp"],
    }
    agent.start()
    until(lambda: bool(agent.text()), "the first configuration")
    with (agent.place / "haproxy.log").open("wb") as log:
        command = ["haproxy", "-Ws", "-f", str(agent.config), "-p", f"{place}/pid"]
        master = subprocess.Popen(command, stdout=log, stderr=log)
    until((place / "admin.sock").exists, "HAProxy")
    until(lambda: (place / "pid").exists() and bool((place / "pid").read_text()), "HAProxy's pid")
    try:
        yield master
    finally:
        agent.stop()
        master.terminate()
        master.wait(PATIENCE)
        shutil.rmtree(place)
