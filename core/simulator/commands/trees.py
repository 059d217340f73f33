"""The script that reads, writes and compares directory trees. Hard links, holes and attributes are not simulated."""

from __future__ import annotations

import hashlib
import io
import re
import shlex
import tarfile
import time
from collections.abc import Callable, Iterator

from core.simulator.errors import MachineError, no_file
from core.simulator.filesystem import Entry, Files, parent
from core.simulator.listings import beside
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script

_CHUNK = 1 << 16
_COPY = re.compile(r"\.([^.].*)\.copy-[01]")
_TYPES = {"f": tarfile.REGTYPE, "d": tarfile.DIRTYPE, "l": tarfile.SYMTYPE}


@script(r"# Reads, writes and compares directory trees")
async def trees(call: Call, text: str) -> int:
    """Runs the function that the last line calls."""
    function, *arguments = shlex.split(text.rpartition("\n")[2])
    try:
        if function == "pack":
            await write_output(call, _pack(call.machine.files, arguments[0]))
        elif function == "unpack":
            _unpack(call.machine.files, arguments[0], await read_input(call))
        elif function == "available":
            call.out(f"{_available(call)}\n")
        else:
            call.out(_FUNCTIONS[function](call.machine.files, *arguments) or "")
    except MachineError as error:
        call.err(f"{error.filename or arguments[0]}: {error.strerror}\n")
        return 1
    except tarfile.TarError:
        call.err("tar: Unexpected EOF in archive\n")
        return 2
    return 0


async def write_output(call: Call, archive: bytes) -> None:
    for start in range(0, len(archive), _CHUNK):
        call.stdout.write(archive[start : start + _CHUNK])
        await call.stdout.drain()


async def read_input(call: Call) -> bytes:
    pieces = []
    while piece := await call.stdin.read(_CHUNK):
        pieces.append(piece)
    return b"".join(pieces)


def _available(call: Call) -> int:
    machine = call.machine
    full = machine.world.faults.active("disk-full", machine)
    return 0 if full else machine.record.spec.disk - sum(entry.size for _, entry in machine.files.tree("/"))


def entries_of(files: Files, directory: str) -> Iterator[tuple[str, Entry]]:
    """The entries of a tree with the names that `find .` gives them."""
    if not files.is_directory(directory):
        raise no_file(directory)
    return ((f".{path.removeprefix(directory)}", entry) for path, entry in files.tree(directory))


def _number(owner: str) -> int:
    return int(owner) if owner.isdigit() else 0


def _pack(files: Files, directory: str) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, entry in entries_of(files, directory):
            member = tarfile.TarInfo(name)
            content = files.read(f"{directory}/{name}") or b"" if entry.kind == "f" else b""
            member.type, member.mode, member.mtime = _TYPES[entry.kind], entry.mode, int(entry.modified)
            member.uid, member.gid = _number(entry.owner), _number(entry.group)
            member.size, member.linkname = len(content), entry.target
            archive.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


def _unpack(files: Files, directory: str, content: bytes) -> None:
    files.remove(incoming := beside(directory, "incoming"))
    create_parent(files, incoming)
    files.mkdir(incoming)
    with tarfile.open(fileobj=io.BytesIO(content)) as archive:
        for member in archive:
            path, owner = f"{incoming}/{member.name}", f"{member.uid or 'root'}:{member.gid or 'root'}"
            if member.isdir():
                files.mkdir(path, member.mode, owner)
            elif member.issym():
                files.link(path, member.linkname, owner)
            elif source := archive.extractfile(member):
                files.write(path, source.read(), member.mode, owner, keep_content=True)
                files.touch(path, member.mtime)


def _digest(files: Files, directory: str) -> str:
    entries = sorted(entries_of(files, directory), key=lambda named_entry: named_entry[0].encode())
    described = sorted(f"{name} {_describe(entry)}\0".encode() for name, entry in entries)
    contents = [f"{entry.sha256}  {name}\0".encode() for name, entry in entries if entry.kind == "f"]
    return f"{hashlib.sha256(b''.join(described + contents)).hexdigest()}  -\n"


def _describe(entry: Entry) -> str:
    owner = f"{_number(entry.owner)} {_number(entry.group)}"
    if entry.kind == "l":
        return f"l {owner} {entry.target}"
    return f"{entry.kind} {entry.mode:o} {owner}" + (
        f" {entry.size} {int(entry.modified)}" if entry.kind == "f" else ""
    )


def _inspect(files: Files, *directories: str) -> str:
    def describe(directory: str) -> str:
        entry = files.entry(directory)
        if entry is None or entry.kind != "d":
            return "absent\n"
        content = "filled" if files.listing(directory) else "empty"
        return f"{content} {entry.mode:o} {files.text(beside(directory, 'stamp')).strip()}\n"

    return "".join(map(describe, directories))


def _used(files: Files, directory: str) -> str:
    return f"{sum(entry.size for _, entry in entries_of(files, directory)) if files.is_directory(directory) else 0}\n"


def _discard(files: Files, directory: str) -> None:
    files.remove(beside(directory, "incoming"))


def _set_aside(files: Files, directory: str) -> str:
    aside = ""
    if files.listing(directory):
        aside = f"{directory}.before-{time.strftime('%Y%m%dT%H%M%S', time.gmtime())}.{time.time_ns() % 10**9:09}"
        files.move(directory, aside)
    files.remove(directory)
    files.remove(beside(directory, "stamp"))
    return aside and f"{aside}\n"


def _place(files: Files, directory: str, stamp: str = "") -> str:
    aside = _set_aside(files, directory)
    _stamp(files, directory, stamp)
    files.move(beside(directory, "incoming"), directory)
    return aside


def _remove(files: Files, directory: str) -> None:
    for path in (directory, *(beside(directory, suffix) for suffix in ("stamp", "incoming", "list", "early"))):
        files.remove(path)
    for copy in (beside(directory, f"copy-{place}") for place in (0, 1)):
        for path in (copy, beside(copy, "stamp"), beside(copy, "early")):
            files.remove(path)


def _clear_copy(files: Files, directory: str, copy: str) -> None:
    for name in files.listing(parent(directory)):
        if (original := _COPY.fullmatch(name)) and not files.exists(f"{parent(directory)}/{original[1]}"):
            _remove(files, f"{parent(directory)}/{name}")
    _remove(files, copy)


def _stamp(files: Files, directory: str, stamp: str) -> None:
    files.write(beside(directory, "stamp"), f"{stamp}\n")


def _create(files: Files, directory: str, stamp: str) -> None:
    create_parent(files, directory)
    files.mkdir(directory, 0o777)
    _stamp(files, directory, stamp)


def create_parent(files: Files, directory: str) -> None:
    if not files.exists(parent(directory)):
        files.mkdir(parent(directory), 0o700)


def _abandon(files: Files, directory: str) -> None:
    for suffix in ("early", "list"):
        files.remove(beside(directory, suffix))


_FUNCTIONS: dict[str, Callable[..., str | None]] = {
    "look": _inspect,
    "used": _used,
    "clear_copy": _clear_copy,
    # A simulated container never outlives its pod.
    "mounted": lambda files, directory: "",
    "digest": _digest,
    "discard": _discard,
    "set_aside": _set_aside,
    "stamp": _stamp,
    "place": _place,
    "remove": _remove,
    "create": _create,
    "abandon": _abandon,
}
