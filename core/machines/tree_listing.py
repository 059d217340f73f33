"""Lists a directory tree with checksums, and computes the changes that make one tree equal to another; no I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

BLOCK = 4 << 20
"""The size in bytes of the blocks in which large files are compared and sent, as in `tree.sh`."""


@dataclass(frozen=True, slots=True)
class Entry:
    """The properties of a tree's entry that a copy must preserve.

    `sums` has one checksum for each block of a file. `time` is that of its last modification, as `touch` takes it,
    and `changed` the second in which its inode last changed.
    """

    kind: bytes
    access: tuple[bytes, ...]
    size: int
    modified: bytes
    link: bytes
    sums: tuple[str, ...] = ()
    time: bytes = field(default=b"", compare=False)
    changed: int = field(default=0, compare=False)

    @property
    def blocks(self) -> int:
        return -(-self.size // BLOCK)


Listing = Mapping[bytes, Entry]
"""A tree's entries by path. Each path begins with a dot, and a directory precedes its content."""
Block = tuple[bytes, int]
"""The path of a file, and the number of one of its blocks."""


@dataclass(frozen=True, slots=True)
class Difference:
    """The paths to `drop`, those to send `whole`, and the `blocks` to write into files that stay."""

    drop: list[bytes]
    whole: list[bytes]
    blocks: list[Block]


def parse_listing(output: bytes) -> dict[bytes, Entry]:
    """The output of `entries` in `tree.sh`, without checksums."""
    fields = output.split(b"\0")
    rows = [(*head.split(b" ", 8), link) for head, link in zip(fields[0:-1:2], fields[1::2], strict=True)]
    files = [(row[6], row[8]) for row in rows if row[0] == b"f"]
    names, first = Counter(inode for inode, _ in files), dict(sorted(files, reverse=True))
    listing = {}
    for kind, mode, user, group, size, time, inode, changed, path, link in rows:
        if kind == b"f":
            other = first[inode] if names[inode] > 1 else b""
            entry = Entry(kind, (mode, user, group), int(size), time.partition(b".")[0], other, time=time)
        else:
            entry = Entry(kind, (mode, user, group), 0, b"", link)
        listing[path] = replace(entry, changed=int(changed))
    return listing


def blocks_of(listing: Listing) -> list[Block]:
    """Every block of every file."""
    return [(path, number) for path, entry in listing.items() for number in range(entry.blocks)]


def with_sums(listing: Listing, sums: Mapping[Block, str]) -> dict[bytes, Entry]:
    """The listing with the checksums of its files."""
    return {
        path: replace(entry, sums=tuple(sums[path, number] for number in range(entry.blocks)))
        for path, entry in listing.items()
    }


def block_records(listing: Listing, blocks: Iterable[Block]) -> Iterator[bytes]:
    """A list of blocks for `tree.sh`."""
    return (b"%d %d %s %s\0" % (number, listing[path].size, listing[path].time, path) for path, number in blocks)


def difference(original: Listing, copy: Listing, since: int) -> Difference:
    """The changes that make the copy equal to the original.

    An entry that has changed `since` the copy began is sent again even if it looks the same, because of its ACLs and
    extended attributes. A file that is sent in blocks keeps those of the copy.
    """
    drop = [path for path, entry in copy.items() if path not in original or original[path].kind != entry.kind]
    stale = [path for path, entry in original.items() if entry != copy.get(path) or entry.changed >= since]
    patched = {path: copy[path] for path in stale if path in copy and _can_patch(original[path], copy[path])}
    sent = {*stale} - patched.keys()
    linked = {original[path].link for path in sent if original[path].kind == b"f"} - {b""}
    whole = [path for path, entry in original.items() if path in sent or entry.kind == b"d" or entry.link in linked]
    return Difference(
        drop, whole, [(path, n) for path, old in patched.items() for n in _differing(original[path], old)]
    )


def _can_patch(new: Entry, old: Entry) -> bool:
    return min(new.blocks, old.blocks) > 1 and new.access == old.access and not (new.link or old.link)


def _differing(new: Entry, old: Entry) -> list[int]:
    """The numbers of the blocks that differ between two versions of a file.

    If only the metadata differs, the last block is included, because writing a block also sets size and time.
    """
    numbers = [number for number, checksum in enumerate(new.sums) if old.sums[number : number + 1] != (checksum,)]
    return numbers or ([] if new == old else [new.blocks - 1])
