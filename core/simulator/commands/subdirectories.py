"""The script that prepares and fills the subdirectory of a volume."""

from __future__ import annotations

import shlex
import time
from itertools import accumulate

from core.simulator.filesystem import Files, canonical, parent
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"# Prepares and fills the subdirectory of a volume")
async def subdirectories(call: Call, text: str) -> int:
    """Runs the function that the last line calls."""
    function, *arguments = shlex.split(text.rpartition("\n")[2])
    files = call.machine.files
    if function == "survey":
        for directory in arguments:
            call.out(f"{'data' if _has_data(files, directory) else 'empty'} {_note(files, directory)}\n")
    elif link := _nest(files, *arguments[:2]):
        call.err(f"{link} is a symbolic link\n")
        return 1
    elif function == "fill":
        call.out(_fill(files, canonical("/".join(arguments[:2])), arguments[2]))
    return 0


def _has_data(files: Files, directory: str) -> bool:
    return any(entry.kind == "l" or (entry.kind == "f" and entry.size) for _, entry in files.tree(directory))


def _note_path(directory: str) -> str:
    return f"{parent(directory)}/.{directory.rpartition('/')[2]}.origin"


def _note(files: Files, directory: str) -> str:
    return files.text(_note_path(directory)).strip()


def _nest(files: Files, root: str, path: str) -> str:
    """Returns a link that is in the way, or ""."""
    if not files.exists(root):
        files.mkdir(root)
    for child in list(accumulate([root, *path.split("/")], "{}/{}".format))[1:] if path != "." else ():
        entry, above = files.entry(child, follow=False), files.entry(parent(child))
        if entry and entry.kind == "l":
            return child
        if entry is None and above:
            files.mkdir(child, above.mode, f"{above.owner}:{above.group}")
    return ""


def _fill(files: Files, place: str, source: str) -> str:
    aside, note = f"{place}.before-{time.strftime('%Y%m%dT%H%M%S')}.{time.time_ns() % 10**9:09}", _note(files, place)
    is_filled = _has_data(files, place)
    if is_filled and not _has_data(files, source):
        return ""
    if is_filled and note.startswith("copied ") and note != f"copied {source}":
        files.copy(source, aside)
        return aside
    if is_filled:
        files.move(place, aside)
    if files.exists(source):
        files.copy(source, place)
    files.write(_note_path(place), f"copied {source}\n")
    return aside if is_filled else ""
