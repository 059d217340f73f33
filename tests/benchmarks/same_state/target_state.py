"""The state that all tools are given: files, directories, units, kernel settings, a program and a package."""

from __future__ import annotations

import json
import random
from dataclasses import asdict, dataclass
from pathlib import Path

DIRECTORIES = (
    ("/etc/bench", "755", "root"),
    ("/etc/bench/private", "750", "root"),
    ("/opt/bench", "755", "root"),
    ("/var/lib/bench", "755", "daemon"),
)
SYSCTLS = {"net.ipv4.tcp_fin_timeout": "30", "net.ipv4.tcp_keepalive_time": "600", "net.core.somaxconn": "8192"}
PROGRAM = "/opt/bench/program"
PROGRAM_SIZE = 30_000_000
UNITS = {"bench1": ["file01", "file02"], "bench2": ["file05"], "bench3": ["file09"]}
"""Units with the files that they read."""

CHANGED = "file01"
"""The file that differs in the third run; one unit reads it."""


@dataclass(frozen=True)
class Item:
    """A file: its name in the folder, and how it stands on the machines."""

    name: str
    path: str
    mode: str
    owner: str


def items() -> list[Item]:
    """Twenty files in three directories."""
    files = []
    for number in range(1, 21):
        where = "/etc/bench" if number <= 12 else "/etc/bench/private" if number <= 16 else "/var/lib/bench"
        mode, owner = "600" if number % 4 == 0 else "644", "daemon" if number > 16 else "root"
        files.append(Item(f"file{number:02}", f"{where}/file{number:02}", mode, owner))
    return files


def write(folder: Path) -> None:
    """Write all contents, and the state as JSON for tools that use templates."""
    chance = random.Random(7)
    for number, item in enumerate(items()):
        text = "".join(chance.choice("abcdefghij \n") for _ in range(1000 * (number + 1)))
        (folder / item.name).write_text(text)
    for unit in UNITS:
        text = f"[Unit]\nDescription={unit}\n[Service]\nExecStart=/bin/sleep infinity\n"
        (folder / f"{unit}.service").write_text(f"{text}[Install]\nWantedBy=multi-user.target\n")
    (folder / "program").write_bytes(chance.randbytes(PROGRAM_SIZE))
    readers = {name: unit for unit, names in UNITS.items() for name in names}
    state = {
        "directories": [dict(zip(("path", "mode", "owner"), directory, strict=True)) for directory in DIRECTORIES],
        "sysctls": SYSCTLS,
        "program": PROGRAM,
        "files": [asdict(item) | {"unit": readers.get(item.name, "")} for item in items()],
        "units": UNITS,
        "folder": str(folder),
    }
    (folder / "state.json").write_text(json.dumps(state, indent=1))
