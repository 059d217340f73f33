"""The script that changes a machine's ownership mark, unless somebody else changed it in the meantime."""

from __future__ import annotations

import base64

from core.simulator.shell.calls import Call, read_lines
from core.simulator.shell.scripts import script

_MARK = "/etc/gondolier/owner.json"


@script(r"# Changes whose this machine is, unless somebody else did meanwhile\.")
async def mark(call: Call, text: str) -> int:
    """Replaces the expected mark (first line, base64) by the new one (second line); exits with 3 if it differs."""
    expected, desired = (base64.b64decode(line) for line in await read_lines(call.stdin))
    files = call.machine.files
    if (files.read(_MARK) or b"") != expected:
        return 3
    if desired:
        files.write(_MARK, desired)
    else:
        files.remove(_MARK)
    return 0
