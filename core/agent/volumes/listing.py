"""The listing of a volume: a line of JSON for each entry, in restic's order, with all but the contents of files.

`restic dump` alone would not do. It drops the root, hard links, holes, pipes and devices, has whole seconds, and ends
without an error at a directory that it cannot load (restic 0.18.1, internal/dump: `sendTrees`, `dumpNodeTar`).
"""

from __future__ import annotations

import json
import stat
import struct
import tarfile
from collections.abc import Iterable, Iterator, Sequence
from typing import IO, Any, NamedTuple

CHUNK = 1 << 20
_BLOCK = tarfile.BLOCKSIZE
_ACLS = {"system.posix_acl_access": "SCHILY.acl.access", "system.posix_acl_default": "SCHILY.acl.default"}
_ACL_TAGS = {1: "user:", 2: "user:{}", 4: "group:", 8: "group:{}", 16: "mask:", 32: "other:"}
_TYPES = {
    stat.S_IFREG: tarfile.REGTYPE,
    stat.S_IFDIR: tarfile.DIRTYPE,
    stat.S_IFLNK: tarfile.SYMTYPE,
    stat.S_IFIFO: tarfile.FIFOTYPE,
    stat.S_IFCHR: tarfile.CHRTYPE,
    stat.S_IFBLK: tarfile.BLKTYPE,
}


class Piece(NamedTuple):
    """A file of a snapshot, with all or a part of a volume's file. `copied` identifies the attempt that wrote it."""

    path: str
    offset: int
    size: int
    copied: int = 0
    digest: str = ""


class Entry(NamedTuple):
    """Texts have a character for each byte, and times are in nanoseconds. The root's `path` is empty.

    `ctime` is 0 if a later change might not show in it. `shared` identifies a file with several names. `extents` are
    the offsets and lengths of a file's data if it has holes, and `device` has a device's two numbers.
    A large file is saved as a directory of pieces, whose fields are in `split`; any other is one, with `copied`.
    """

    path: str
    mode: int
    uid: int
    gid: int
    size: int
    mtime: int
    ctime: int
    inode: int
    shared: str = ""
    target: str = ""
    attributes: Sequence[Sequence[str]] = ()
    extents: Sequence[Sequence[int]] | None = None
    device: Sequence[int] = (0, 0)
    copied: int = 0
    split: Sequence[Sequence[Any]] = ()

    @property
    def pieces(self) -> list[Piece]:
        if self.split:
            return [Piece(f"{self.path}/{number:08}", *fields) for number, fields in enumerate(self.split)]
        return [Piece(self.path, 0, self.size, self.copied)] if self.is_file else []

    @property
    def is_file(self) -> bool:
        return stat.S_ISREG(self.mode)

    def encode(self) -> bytes:
        return json.dumps(self, separators=(",", ":")).encode() + b"\n"


def decode_entry(line: bytes) -> Entry:
    return Entry(*json.loads(line.decode())[: len(Entry._fields)])


def as_bytes(text: str) -> bytes:
    return text.encode("latin-1")


def as_text(raw: bytes) -> str:
    return raw.decode("latin-1")


def archive_of(listing: Iterable[bytes], dump: IO[bytes]) -> Iterator[bytes]:
    """Yield the tar archive of a volume. Raises `tarfile.TarError` if restic's lacks a file, or has another size."""
    first_names: dict[str, str] = {}
    with tarfile.open(fileobj=dump, mode="r|", bufsize=1 << 16, encoding="utf-8", errors="surrogateescape") as contents:
        for entry in map(decode_entry, listing):
            first = first_names.setdefault(entry.shared, entry.path) if entry.shared else entry.path
            if first != entry.path:
                yield _header(entry, tarfile.LNKTYPE, 0, {"linkpath": f"./{first}"})
            elif entry.is_file:
                yield from _file(entry, _Content(contents, entry))
            else:
                link = {"linkpath": entry.target} if entry.target else {}
                yield _header(entry, _TYPES[stat.S_IFMT(entry.mode)], 0, link)
    while dump.read(CHUNK):
        pass


class _Content:
    """A file's bytes, from the next members of restic's archive with the names of its pieces."""

    def __init__(self, contents: tarfile.TarFile, entry: Entry) -> None:
        self._pieces = (_member(contents, piece) for piece in entry.pieces)
        self._piece = next(self._pieces)

    def chunks(self, size: int) -> Iterator[bytes]:
        while size:
            if chunk := self._piece.read(min(size, CHUNK)):
                size -= len(chunk)
                yield chunk
            elif following := next(self._pieces, None):
                self._piece = following
            else:
                raise tarfile.ReadError("a file is shorter than it was listed")


def _member(contents: tarfile.TarFile, piece: Piece) -> IO[bytes]:
    while member := contents.next():
        # It would keep every header.
        contents.members.clear()  # type: ignore[attr-defined]
        if member.name.encode(errors="surrogateescape") == as_bytes(piece.path):
            if member.size == piece.size and (content := contents.extractfile(member)):
                return content
            break
    raise tarfile.ReadError(f"the file {piece.path!r} is missing, or has another size")


def _file(entry: Entry, content: _Content) -> Iterator[bytes]:
    """One with holes has the format 1.0 of GNU tar's manual, "Storing Sparse Files"."""
    extents, records, table = entry.extents, {}, b""
    if extents is None:
        extents = [(0, entry.size)]
    else:
        sparse = {"major": "1", "minor": "0", "name": f"./{entry.path}", "realsize": str(entry.size)}
        records = {f"GNU.sparse.{key}": value for key, value in sparse.items()}
        numbers = [len(extents) + 1, *(number for extent in extents for number in extent), entry.size, 0]
        table = _padded("".join(f"{number}\n" for number in numbers).encode())
    size = len(table) + sum(length for _, length in extents)
    yield _header(entry, tarfile.REGTYPE, size, records) + table
    position = 0
    for offset, length in extents:
        for _ in content.chunks(offset - position):
            pass
        yield from content.chunks(length)
        position = offset + length
    yield bytes(-size % _BLOCK)


def _header(entry: Entry, kind: bytes, size: int, records: dict[str, str]) -> bytes:
    """A header with its pax records. `tarfile` would add `hdrcharset` for binary values, of which GNU tar warns."""
    name = f"./{entry.path}" + ("/" if entry.path and kind == tarfile.DIRTYPE else "")
    seconds, nanoseconds = divmod(abs(entry.mtime), 10**9)
    records = {"path": name, "mtime": f"{'-' * (entry.mtime < 0)}{seconds}.{nanoseconds:09}"} | records
    records |= {f"SCHILY.xattr.{key}": value for key, value in entry.attributes}
    records |= {_ACLS[key]: _acl_text(value) for key, value in entry.attributes if key in _ACLS}
    header = tarfile.TarInfo(name[:100])
    header.type, header.mode, header.linkname = kind, stat.S_IMODE(entry.mode), records.get("linkpath", "")[:100]
    header.size, header.uid, header.gid, header.mtime = size, entry.uid, entry.gid, entry.mtime // 10**9
    header.devmajor, header.devminor = entry.device
    extension = tarfile.TarInfo("./PaxHeaders")
    text = b"".join(_record(key, value) for key, value in records.items())
    extension.type, extension.size = tarfile.XHDTYPE, len(text)
    return _block(extension) + _padded(text) + _block(header)


def _acl_text(attribute: str) -> str:
    """`tar --acls` removes an ACL that it gets only as an attribute (Linux, include/uapi/linux/posix_acl_xattr.h)."""
    lines = []
    for tag, rights, number in struct.iter_unpack("<HHI", as_bytes(attribute)[4:]):
        letters = "".join(letter if rights & bit else "-" for letter, bit in zip("rwx", (4, 2, 1), strict=True))
        lines.append(f"{_ACL_TAGS[tag].format(number)}:{letters}\n")
    return "".join(lines)


def _block(header: tarfile.TarInfo) -> bytes:
    """GNU's format has room for every number; but GNU tar reads pax's sparse files only after POSIX's magic."""
    block = bytearray(header.tobuf(tarfile.GNU_FORMAT, "latin-1")[-_BLOCK:])
    block[257:265], block[148:156] = tarfile.POSIX_MAGIC, b" " * 8
    block[148:155] = b"%06o\0" % sum(block)
    return bytes(block)


def _record(key: str, value: str) -> bytes:
    """It begins with its own length."""
    rest = as_bytes(f" {key}={value}\n")
    return b"%d%s" % (len(rest) + len(str(len(rest) + len(str(len(rest))))), rest)


def _padded(content: bytes) -> bytes:
    return content + bytes(-len(content) % _BLOCK)
