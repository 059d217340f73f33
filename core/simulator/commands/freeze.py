"""The script that freezes directories while they are read. Simulated containers never write by themselves."""

from __future__ import annotations

import asyncio

from core.simulator.filesystem import parent
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"#!/bin/sh\n# Holds directories still while they are read")
async def hold(call: Call, text: str) -> int:
    """Copies the directories, as a machine with enough space does, and ends when its lease is removed."""
    lease, company, _, *directories = (
        call.environ[str(at)] for at in range(1, len(call.environ) + 1) if str(at) in call.environ
    )
    files = call.machine.files
    copies = {f"{parent(path)}/.{path.rpartition('/')[2]}.copy": path for path in directories}
    try:
        for copy, directory in copies.items():
            files.copy(directory, copy)
        for word in ("copied",) if company == "alone" else ("ready", "held", "copied"):
            files.write(lease, b"")
            call.out(f"{word}\n")
            while files.exists(lease):
                await asyncio.sleep(0.02)
    finally:
        for path in (lease, *copies):
            files.remove(path)
    call.out("released\n")
    return 0
