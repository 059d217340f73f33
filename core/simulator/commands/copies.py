"""The agent's copies of volumes. Each pass sends everything; hard links, holes and attributes are not simulated."""

from __future__ import annotations

import io
import stat
from collections.abc import Iterator

from core.agent.volumes.listing import Entry, as_bytes
from core.agent.volumes.transfer import encode, operations
from core.simulator.commands.trees import create_parent, entries_of, read_input, write_output
from core.simulator.filesystem import Files
from core.simulator.listings import listed_entry
from core.simulator.shell.calls import Call


async def copy(call: Call, directory: str, work: str, target: str = "") -> None:
    _perform(call.machine.files, b"".join(_pass(call.machine.files, directory)), work, target)


async def send(call: Call, directory: str, listing: str, stage: str) -> None:
    await write_output(call, b"".join(_pass(call.machine.files, directory)))


async def receive(call: Call, work: str, target: str = "") -> None:
    _perform(call.machine.files, await read_input(call), work, target)


def _pass(files: Files, directory: str) -> Iterator[bytes]:
    yield encode("remove", "")
    for name, entry in entries_of(files, directory):
        listed = listed_entry(name[2:], entry)
        if entry.kind == "d":
            yield encode("directory", listed.path)
        elif entry.kind == "f":
            content = files.read(f"{directory}/{name}") or b""
            yield encode("resize", listed.path, len(content)) + encode("write", listed.path, 0, len(content)) + content
        yield encode("entry", listed)
    yield encode("end")


def _perform(files: Files, stream: bytes, work: str, target: str) -> None:
    create_parent(files, work)
    files.mkdir(work, 0o700)
    listing: list[Entry] = []
    for name, subject, *arguments in operations(io.BytesIO(stream)):
        if name == "entry":
            listing.append(Entry(*subject))
        else:
            _change(files, _place(work, subject), name, *arguments)
    if target:
        for entry in listing:
            _finish(files, _place(work, entry.path), entry)
        files.remove(target)
        files.move(_place(work, ""), target)
        files.remove(work)


def _change(files: Files, path: str, operation: str, number: int = 0, content: bytes = b"") -> None:
    if operation == "remove":
        files.remove(path)
    elif operation == "directory":
        files.mkdir(path)
    else:
        old = (files.read(path) or b"").ljust(number, b"\0")
        rest = old[number + len(content) :] if operation == "write" else b""
        files.write(path, old[:number] + content + rest, keep_content=True)


def _finish(files: Files, path: str, entry: Entry) -> None:
    owner = f"{entry.uid or 'root'}:{entry.gid or 'root'}"
    if stat.S_ISLNK(entry.mode):
        files.link(path, as_bytes(entry.target).decode(), owner)
    else:
        files.set_permissions(path, stat.S_IMODE(entry.mode), owner)
        files.touch(path, entry.mtime // 10**9)


def _place(work: str, path: str) -> str:
    return f"{work}/data/{as_bytes(path).decode()}".rstrip("/")
