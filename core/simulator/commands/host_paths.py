"""The script that inspects and refills host paths. Simulated machines have one file system, and no bind mounts."""

from __future__ import annotations

import shlex

from core.simulator.filesystem import Files, canonical
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script

_OURS = ".gondolier."


@script(r"# Inspects and refills directories that cannot be renamed")
async def host_paths(call: Call, text: str) -> int:
    """Runs the function that the last line calls."""
    function, *arguments = shlex.split(text.rpartition("\n")[2])
    if function == "inspect":
        call.out("".join(f"{_state(call, path)} {_target(call.machine.files, path)}\n" for path in arguments))
    elif function == "refill":
        _refill(call.machine.files, *arguments)
    return 0


def _target(files: Files, path: str) -> str:
    entry = files.entry(path, follow=False)
    return canonical(entry.target) if entry and entry.kind == "l" else path


def _state(call: Call, path: str) -> str:
    files = call.machine.files
    if path in call.machine.ports.sockets:
        return "special"
    if files.is_directory(path):
        return "filled" if _contents(files, path) else "empty"
    return "file" if files.exists(path) else "empty"


def _contents(files: Files, directory: str) -> list[str]:
    return [name for name in files.listing(directory) if not name.startswith(_OURS)]


def _refill(files: Files, directory: str, incoming: str) -> None:
    for name in _contents(files, directory):
        files.remove(f"{directory}/{name}")
    for name in _contents(files, incoming):
        files.move(f"{incoming}/{name}", f"{directory}/{name}")
    if entry := files.entry(incoming):
        files.set_permissions(directory, entry.mode, f"{entry.owner}:{entry.group}")
    files.remove(incoming)
