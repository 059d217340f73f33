"""The scripts beside the Docker engine: the one that opens its socket to a login other than root, and the hand-over."""

from __future__ import annotations

import asyncio

from core.simulator.programs.docker import SOCKET
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"# Opens the Docker engine's socket to this login\.")
async def relay(call: Call, text: str) -> int:
    """Creates a socket for the user, prints its path, and serves it until the command is ended."""
    machine, user = call.machine, call.environ["SUDO_USER"]
    engine = machine.ports.sockets.get(SOCKET)
    if engine is None:
        call.err(f"FileNotFoundError: {SOCKET}\n")
        return 1
    path = f"/run/gondolier-docker-{id(call)}.sock"
    machine.files.write(path, b"", 0o600, user)
    machine.ports.sockets[path] = engine
    call.out(f"{path}\n")
    try:
        await asyncio.Event().wait()
        return 0
    finally:
        machine.ports.sockets.pop(path, None)
        machine.files.remove(path)


@script(r"# Hands a container's published TCP ports over")
async def hand_over(call: Call, text: str) -> int:
    """Does nothing: simulated machines have no NAT, and their containers listen as soon as they start."""
    return 0
