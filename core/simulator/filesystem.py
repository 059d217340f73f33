"""The file system of a machine: metadata, and file contents up to 1 MiB, in volumes of any size."""

from __future__ import annotations

import errno
import hashlib
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Literal

import msgspec

from core.simulator.errors import MachineError, no_file, no_space, not_a_directory

MAX_STORED_SIZE = 1 << 20
"""The largest file in bytes whose content is stored. Of larger files, only size and checksum are."""

Kind = Literal["f", "d", "l"]
"""File, directory, symbolic link, as `find` abbreviates them."""

_ALIASES = {"/bin": "/usr/bin", "/sbin": "/usr/sbin", "/lib": "/usr/lib", "/var/run": "/run", "/var/lock": "/run/lock"}
"""Directories that are symbolic links on every Debian machine."""


class Entry(msgspec.Struct, array_like=True, frozen=True):
    """A file, directory or symbolic link. Times are seconds since 1970; `content` is None if it is not stored."""

    kind: Kind
    mode: int
    owner: str = "root"
    group: str = "root"
    size: int = 4096
    sha256: str = ""
    content: bytes | None = None
    target: str = ""
    modified: float = 0.0
    changed: float = 0.0


class Files:
    """The file system. Paths are absolute, missing parents are created, owners are "USER" or "USER:GROUP".

    `full` returns whether the disk is full. `save` stores a changed entry, or deletes it if given None.
    Every method that writes raises `MachineError` when a real kernel would fail.
    """

    def __init__(
        self, clock: Callable[[], float], full: Callable[[], bool], save: Callable[[str, bytes | None], None]
    ) -> None:
        self._clock = clock
        self._full = full
        self._save = save
        self._entries: dict[str, Entry] = {}
        self._names: dict[str, set[str]] = {}

    def entry(self, path: str, *, follow: bool = True) -> Entry | None:
        """The entry at a path, None if there is none. Symbolic links are followed by default."""
        entry = self._entries.get(canonical(path))
        for _ in range(8):
            if entry is None or entry.kind != "l" or not follow:
                return entry
            entry = self._entries.get(canonical(entry.target))
        return None

    def exists(self, path: str) -> bool:
        """Whether the path exists."""
        return self.entry(path) is not None

    def is_directory(self, path: str) -> bool:
        """Whether the path is a directory."""
        entry = self.entry(path)
        return entry is not None and entry.kind == "d"

    def read(self, path: str) -> bytes | None:
        """A file's content, None if there is no file.

        Raises:
            MachineError: the content was not stored, because the file is too large.
        """
        entry = self.entry(path)
        if entry is None or entry.kind != "f":
            return None
        if entry.content is None:
            raise MachineError(errno.EIO, "Input/output error: the simulator keeps no content of this size", path)
        return entry.content

    def text(self, path: str) -> str:
        """A file's content as text, empty if there is no file."""
        return (self.read(path) or b"").decode(errors="replace")

    def write(
        self, path: str, content: bytes | str, mode: int = 0o644, owner: str = "root", *, keep_content: bool = False
    ) -> None:
        """Write a file and replace an existing one. With `keep_content`, its content is stored however large it is."""
        data = content.encode() if isinstance(content, str) else content
        self.write_digest(path, len(data), hashlib.sha256(data).hexdigest(), mode, owner, content=data)
        if keep_content and len(data) > MAX_STORED_SIZE:
            self._set(path, msgspec.structs.replace(self._entries[canonical(path)], content=data))

    def write_digest(
        self, path: str, size: int, sha256: str, mode: int, owner: str = "root", *, content: bytes | None = None
    ) -> None:
        """Write a file, given its size and checksum. The content is stored only if it is small."""
        self._check_space()
        self._check_not_directory(path)
        self.mkdir(parent(path))
        user, group = _owner(owner)
        stored = content if content is not None and size <= MAX_STORED_SIZE else None
        now = self._clock()
        self._set(path, Entry("f", mode, user, group, size, sha256, stored, modified=now, changed=now))

    def mkdir(self, path: str, mode: int | None = None, owner: str | None = None) -> None:
        """Create a directory and its parents (0755). If it exists, only its mode and owner are changed, if given."""
        path = canonical(path)
        entry = self.entry(path)
        if entry is None:
            if path != "/":
                self.mkdir(parent(path))
            self._check_space()
            now, new_mode = self._clock(), 0o755 if mode is None else mode
            self._set(path, Entry("d", new_mode, *_owner(owner or "root"), modified=now, changed=now))
        elif entry.kind != "d":
            raise not_a_directory(path)
        else:
            self.set_permissions(path, mode, owner)

    def set_permissions(self, path: str, mode: int | None, owner: str | None) -> None:
        """Change mode and owner, if given."""
        entry = self.entry(path)
        if entry is None:
            raise no_file(path)
        user, group = _owner(owner, entry) if owner else (entry.owner, entry.group)
        new_mode = entry.mode if mode is None else mode
        if (new_mode, user, group) != (entry.mode, entry.owner, entry.group):
            fields = {"mode": new_mode, "owner": user, "group": group, "changed": self._clock()}
            self._set(path, msgspec.structs.replace(entry, **fields))

    def touch(self, path: str, modified: float) -> None:
        """Set the time of an existing entry's last modification."""
        self._set(path, msgspec.structs.replace(self._entries[canonical(path)], modified=modified))

    def link(self, path: str, target: str, owner: str = "root") -> None:
        """Create a symbolic link and replace an existing file."""
        self.mkdir(parent(path))
        now = self._clock()
        self._set(path, Entry("l", 0o777, *_owner(owner), size=len(target), target=target, modified=now, changed=now))

    def remove(self, path: str) -> bool:
        """Remove a file, or a directory with its contents; returns whether the path existed."""
        removed = [child_path for child_path, _ in self.tree(path)]
        for child_path in removed:
            del self._entries[child_path]
            self._names.pop(child_path, None)
            self._names.get(parent(child_path), set()).discard(child_path)
            self._save(child_path, None)
        return bool(removed)

    def move(self, source: str, target: str) -> None:
        """Rename a file, or a directory with its contents."""
        source, target = canonical(source), canonical(target)
        if self.entry(source, follow=False) is None:
            raise no_file(source)
        moved = [(child_path.removeprefix(source), entry) for child_path, entry in self.tree(source)]
        self.remove(source)
        self.remove(target)
        self.mkdir(parent(target))
        for rest, entry in moved:
            self._set(target + rest, msgspec.structs.replace(entry, changed=self._clock()))

    def copy(self, source: str, target: str) -> None:
        """Replace the target with a copy of a file, or of a directory with its contents."""
        self._check_space()
        self.remove(target)
        for child_path, entry in list(self.tree(source)):
            self._set(target + child_path.removeprefix(canonical(source)), entry)

    def tree(self, path: str) -> Iterator[tuple[str, Entry]]:
        """The entry at a path and everything below it, with their paths."""
        path = canonical(path)
        entry = self._entries.get(path)
        if entry is None:
            return
        yield path, entry
        for child_path in sorted(self._names.get(path, ())):
            yield from self.tree(child_path)

    def listing(self, path: str) -> list[str]:
        """The names in a directory, sorted."""
        return sorted(child_path.rpartition("/")[2] for child_path in self._names.get(canonical(path), ()))

    def load(self, items: Iterator[tuple[str, bytes]]) -> None:
        """Restore the stored entries."""
        decoder = msgspec.msgpack.Decoder(Entry)
        for path, value in items:
            self._index(path, decoder.decode(value))

    def _index(self, path: str, entry: Entry) -> None:
        self._entries[path] = entry
        if path != "/":
            self._names.setdefault(parent(path), set()).add(path)

    def _set(self, path: str, entry: Entry) -> None:
        path = canonical(path)
        self._index(path, entry)
        self._save(path, msgspec.msgpack.encode(entry))

    def _check_space(self) -> None:
        if self._full():
            raise no_space()

    def _check_not_directory(self, path: str) -> None:
        if self.is_directory(path):
            raise MachineError(errno.EISDIR, "Is a directory", path)


@lru_cache(maxsize=8192)
def canonical(path: str) -> str:
    """A path without redundant slashes and with the links of `_ALIASES` resolved."""
    path = "/" + "/".join(part for part in path.split("/") if part not in ("", "."))
    for alias, real in _ALIASES.items():
        if path == alias or path.startswith(f"{alias}/"):
            return real + path[len(alias) :]
    return path


@lru_cache(maxsize=8192)
def parent(path: str) -> str:
    """The parent directory of a path."""
    return path.rstrip("/").rpartition("/")[0] or "/"


def _owner(owner: str, before: Entry | None = None) -> tuple[str, str]:
    user, colon, group = owner.partition(":")
    if colon:
        return user, group
    return user, before.group if before else "root"
