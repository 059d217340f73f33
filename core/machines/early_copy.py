"""Copies a directory tree in two passes: all of it while it is in use, then only the changes once it is idle.

The first pass is not trusted: every block of the idle original is compared with the copy by its checksum.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from contextlib import aclosing
from dataclasses import dataclass

from core.machines.directory_trees import place_tree, read_tree, require_unmounted, run_on_tree, tree_command
from core.machines.ssh.connection import Connection
from core.machines.tree_listing import (
    Block,
    Difference,
    Listing,
    block_records,
    blocks_of,
    difference,
    parse_listing,
    with_sums,
)
from core.support.errors import Trouble


def early_directory(directory: str) -> str:
    """The path of a directory's early copy."""
    parent, _, name = directory.rpartition("/")
    return f"{parent}/.{name}.early"


async def abandon_early_copy(connection: Connection, directory: str) -> None:
    """Delete the early copy of a directory, if there is one."""
    await run_on_tree(connection, "abandon", early_directory(directory))


@dataclass(frozen=True, slots=True)
class EarlyCopy:
    """A copy on `target` of a directory that is still in use on `source`.

    `listing` describes the copy, and `began` is its start in seconds by the source's clock.
    """

    source: Connection
    target: Connection
    directory: str
    began: int
    listing: Listing

    @classmethod
    async def begin(cls, source: Connection, target: Connection, directory: str) -> EarlyCopy:
        """Copy the tree as it is at the moment."""
        early, began = early_directory(directory), int(await run_on_tree(source, "clock", directory))
        await abandon_early_copy(target, directory)
        await _relay(source, "pack_in_use", directory, target, "overlay")
        return cls(source, target, directory, began - 1, await _read_listing(target, early))

    async def finish(self, stamp: str) -> str:
        """Send what has changed, and put the copy in place; returns the same as `write_tree`.

        Raises:
            Transient: a container still has the original mounted.
            Trouble: the copy differs from the original; the directory is unchanged.
        """
        await require_unmounted(self.source, self.directory)
        original, early = await _read_listing(self.source, self.directory), early_directory(self.directory)
        changes = difference(original, self.listing, self.began)
        await self._send(original, changes)
        if await self._listing_after(changes) != original:
            raise Trouble(f"the early copy of {self.directory} differs from its original", where=self.target.name)
        await run_on_tree(self.target, "promote", early, self.directory)
        return await place_tree(self.target, self.directory, stamp)

    async def _send(self, original: Listing, changes: Difference) -> None:
        source, target, early = self.source, self.target, early_directory(self.directory)
        if changes.drop:
            await run_on_tree(target, "drop", early, chunks=[_path_records(changes.drop)])
        if blocks := b"".join(block_records(original, changes.blocks)):
            await run_on_tree(source, "list", self.directory, chunks=[blocks])
            await run_on_tree(target, "list", early, chunks=[blocks])
            await _relay(source, "read_blocks", self.directory, target, "write_blocks")
        await run_on_tree(source, "list", self.directory, chunks=[_path_records(changes.whole)])
        await _relay(source, "pack_listed", self.directory, target, "overlay")

    async def _listing_after(self, changes: Difference) -> Listing:
        """The listing of the copy after the changes. Only the blocks that were written are read again."""
        written, rewritten = {*changes.blocks}, {*changes.whole}
        known = {
            (path, number): checksum
            for path, entry in self.listing.items()
            for number, checksum in enumerate(entry.sums)
            if path not in rewritten and (path, number) not in written
        }
        return await _read_listing(self.target, early_directory(self.directory), known)


async def _relay(source: Connection, reading: str, directory: str, target: Connection, writing: str) -> None:
    async with aclosing(read_tree(source, directory, reading)) as chunks:
        await run_on_tree(target, writing, early_directory(directory), chunks=chunks)


async def _read_listing(connection: Connection, directory: str, known: dict[Block, str] | None = None) -> Listing:
    output = b"".join([chunk async for chunk in connection.receive(tree_command("entries", directory))])
    listing, sums = parse_listing(output), dict(known or {})
    unknown = [block for block in blocks_of(listing) if block not in sums]
    small = [block for block in unknown if listing[block[0]].blocks == 1]
    large = [block for block in unknown if listing[block[0]].blocks > 1]
    # Hashing takes longer than reading, so two processors share the large files.
    halves = large[: len(large) // 2], large[len(large) // 2 :]
    parts = await asyncio.gather(
        _sums(connection, "file_sums", directory, small, _path_records(path for path, _ in small)),
        *(_sums(connection, "block_sums", directory, half, b"".join(block_records(listing, half))) for half in halves),
    )
    return with_sums(listing, sums | {block: checksum for part in parts for block, checksum in part})


async def _sums(
    connection: Connection, function: str, directory: str, blocks: Sequence[Block], records: bytes
) -> Iterable[tuple[Block, str]]:
    lines = (await run_on_tree(connection, function, directory, chunks=[records])).split() if blocks else []
    return zip(blocks, lines, strict=True)


def _path_records(paths: Iterable[bytes]) -> bytes:
    return b"".join(path + b"\0" for path in paths)
