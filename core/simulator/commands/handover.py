"""The script that hands a container's ports over to another."""

from __future__ import annotations

from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"# Hands a container's published TCP ports over")
async def hand_over(call: Call, text: str) -> int:
    """Does nothing: simulated machines have no NAT, and their containers listen as soon as they start."""
    return 0
