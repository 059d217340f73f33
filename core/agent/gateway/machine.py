"""Commands and files of this machine."""

from __future__ import annotations

import subprocess
from collections.abc import Iterable
from itertools import islice, takewhile
from pathlib import Path


class Failure(Exception):
    """Something on this machine did not work: a sentence for the status."""


def complaint_of(command: Iterable[str], text: str = "") -> str:
    """Run a command; the answer is empty where it succeeded, else the line in which it says why not."""
    try:
        done = subprocess.run([*command], input=text, capture_output=True, encoding="utf-8", timeout=60, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)
    if done.returncode == 0:
        return ""
    lines = (done.stderr or done.stdout or f"status {done.returncode}").strip().splitlines()
    return next((line for line in lines if "ALERT" in line or "Error" in line), lines[0])[:300]


def listening(path: str) -> set[int]:
    """TCP ports in state LISTEN in a file like /proc/net/tcp.

    They come first there (Linux, Documentation/networking/proc_net_tcp.rst), before a busy gateway's many connections.
    """
    if not Path(path).exists():
        return set()
    with Path(path).open(encoding="ascii") as file:
        rows = takewhile(lambda row: row[3] == "0A", map(str.split, islice(file, 1, None)))
        return {int(row[1].rpartition(":")[2], 16) for row in rows}
