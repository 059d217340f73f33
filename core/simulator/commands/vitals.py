"""The script that says how a machine's daemons and disks are doing."""

from __future__ import annotations

from core.simulator.commands.facts import show
from core.simulator.machine.machine import Machine
from core.simulator.shell.calls import Call, read_lines
from core.simulator.shell.scripts import script

_PROPERTIES = ("Id", "LoadState", "ActiveState", "SubState", "Result", "MainPID")
_BLOCK, _BYTES_PER_INODE = 4096, 16384


@script(r"# Says how this machine's daemons and disks are doing")
async def vitals(call: Call, text: str) -> int:
    """A simulated machine has one file system, and no process of it is ever suspended."""
    machine, requests = call.machine, [line.partition(" ")[::2] for line in await read_lines(call.stdin)]
    entries = [
        (kind, path, entry) for kind, path in requests if kind != "unit" and (entry := machine.files.entry(path))
    ]
    ages = (f"age {int(machine.clock() - entry.changed)} {path}\n" for kind, path, entry in entries if kind == "age")
    disks = (f"disk {_figures(machine)} {path}\n" for kind, path, _ in entries if kind == "disk")
    units = show(machine, (name for kind, name in requests if kind == "unit"), _PROPERTIES)
    call.out("".join([*ages, *disks, "units\n", "\n".join(units)]))
    return 0


def _figures(machine: Machine) -> str:
    blocks, inodes = machine.record.spec.disk // _BLOCK, machine.record.spec.disk // _BYTES_PER_INODE
    free = 0 if machine.world.faults.active("disk-full", machine) else blocks * 9 // 10
    return f"1 {_BLOCK} {blocks} {free} {inodes} {inodes * 9 // 10}"
