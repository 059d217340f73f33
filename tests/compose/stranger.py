"""What somebody outside a machine gets from it."""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Sequence
from contextlib import ExitStack

_PORTS = (80, 443, 5432, *range(8100, 8200), *range(30000, 33000), *range(49152, 49400))
"""The cases' own ports, Kubernetes' node ports, and the first that Docker chooses by itself."""

_BATCH, _PATIENCE = 700, 0.5


def answers(address: str) -> dict[int, str]:
    """The page at each open port; "open" if it has none."""
    batches = (_PORTS[start : start + _BATCH] for start in range(0, len(_PORTS), _BATCH))
    ports = [port for batch in batches for port in _open(address, batch)]
    return {port: _curl(f"http://{address}:{port}/") or "open" for port in ports}


def visit(address: str, domain: str) -> str:
    """The page that a browser ends at, if it accepts any certificate."""
    route = ("--connect-to", f"::{address}:")
    return _curl("--insecure", "--location", "--max-redirs", "5", *route, f"http://{domain}/") or "no page"


def _curl(*words: str) -> str:
    command = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "5", *words]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()


def _open(address: str, ports: Sequence[int]) -> list[int]:
    with ExitStack() as stack:
        sockets = {port: stack.enter_context(socket.socket()) for port in ports}
        for port, client in sockets.items():
            client.setblocking(False)
            client.connect_ex((address, port))
        time.sleep(_PATIENCE)
        return [port for port, client in sockets.items() if _is_connected(client)]


def _is_connected(client: socket.socket) -> bool:
    try:
        client.getpeername()
    except OSError:
        return False
    return True
