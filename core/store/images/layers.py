"""A directory with layers of images, each compressed with gzip and verified against its id. All functions block."""

from __future__ import annotations

import gzip
import hashlib
import os
import re
import time
import zlib
from collections.abc import Collection, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from itertools import chain, islice
from pathlib import Path
from typing import IO

from core.agent.common.quantities import size_text
from core.store.home import private_directory
from core.store.trash import link_or_copy
from core.support.errors import Refusal, Trouble
from core.support.scratch import scratch_directory

MAX_BYTES = 20_000_000_000
"""The limit for one layer, uncompressed."""

GRACE = 24 * 3600
"""Seconds for which a layer stays after it was last offered, because the document that needs it may still come."""

_FILE = re.compile(r"(?P<id>[0-9a-f]{64})-(?P<digest>[0-9a-f]{64})\.gz")
_GZIP, _ZSTD = b"\x1f\x8b", b"\x28\xb5\x2f\xfd"
_BLOCK = 1 << 22
_THREADS = min(os.cpu_count() or 1, 8)


@dataclass(frozen=True, slots=True)
class Layer:
    """`id` is the digest of the uncompressed layer, `digest` and `size` are those of its `file`."""

    id: str
    digest: str
    size: int
    file: Path


@dataclass(frozen=True, slots=True)
class Layers:
    """The layers in a directory, which need not exist. Its files are never changed, so others may link them."""

    directory: Path

    def all(self) -> dict[str, Layer]:
        """The layers by id."""
        return {layer.id: layer for layer in self._listed()}

    def missing(self, ids: Iterable[str]) -> list[str]:
        """Those that are not here, each once."""
        present = self.all()
        return [layer for layer in dict.fromkeys(ids) if layer not in present]

    def renew(self, ids: Collection[str]) -> None:
        """Let the grace of those that are here begin again."""
        for layer in self._listed():
            if layer.id in ids:
                with suppress(FileNotFoundError):
                    os.utime(layer.file)

    def add(self, layer: str, content: IO[bytes]) -> None:
        """Store a layer that is plain or in gzip's format.

        Raises:
            Refusal: the content is not that of the id, or too large. Trouble: it cannot be written.
        """
        try:
            with scratch_directory(private_directory(self.directory)) as scratch:
                digest = _write_verified(layer, content, scratch / "layer")
                (scratch / "layer").replace(self.directory / f"{layer.partition(':')[2]}-{digest}.gz")
        except OSError as error:
            raise Trouble(f"a layer cannot be stored: {error.strerror or error}", where=str(self.directory)) from error

    def take(self, other: Layers, ids: Collection[str]) -> None:
        """Link or copy those of the layers that only the other directory has."""
        offered = other.all()
        for layer in (offered[each] for each in self.missing(ids) if each in offered):
            link_or_copy(layer.file, self.directory / layer.file.name)
        self.renew(ids)

    def keep_only(self, ids: Collection[str]) -> None:
        """Delete the other layers whose grace has ended."""
        for layer in self._listed():
            if layer.id not in ids and is_past_grace(layer.file):
                layer.file.unlink(missing_ok=True)

    def _listed(self) -> Iterator[Layer]:
        for file in sorted(self.directory.glob("*.gz")):
            # Another process may delete it meanwhile.
            with suppress(FileNotFoundError):
                if name := _FILE.fullmatch(file.name):
                    yield Layer(f"sha256:{name['id']}", f"sha256:{name['digest']}", file.stat().st_size, file)


def is_past_grace(path: Path) -> bool:
    """Whether a file or directory exists, and was neither changed nor renewed for `GRACE` seconds."""
    with suppress(FileNotFoundError):
        return path.stat().st_mtime < time.time() - GRACE
    return False


def _write_verified(layer: str, content: IO[bytes], target: Path) -> str:
    """Write the compressed layer, and return the SHA-256 of that file."""
    first = content.read(_BLOCK)
    if first.startswith(_ZSTD):
        raise Refusal("a layer is compressed with zstd", fix="layers that are plain or compressed with gzip")
    blocks, is_compressed = chain([first], _blocks(content)), first.startswith(_GZIP)
    digest = _write(blocks if is_compressed else _compressed(_verified(layer, blocks)), target)
    if is_compressed:
        with target.open("rb") as written:
            verify_compressed(layer, written)
    return digest


def verify_compressed(layer: str, content: IO[bytes]) -> None:
    """Raises `Refusal` unless this is the layer with that id, in gzip's format."""
    try:
        with gzip.GzipFile(fileobj=content) as plain:
            for _ in _verified(layer, _blocks(plain)):
                pass
    except (gzip.BadGzipFile, EOFError, zlib.error) as error:
        raise Refusal(f"layer {layer[7:19]} is damaged: {error}", fix="an intact image") from None


def _blocks(content: IO[bytes] | gzip.GzipFile) -> Iterator[bytes]:
    return iter(partial(content.read, _BLOCK), b"")


def _verified(layer: str, blocks: Iterable[bytes]) -> Iterator[bytes]:
    digest, size = hashlib.sha256(), 0
    for block in blocks:
        if (size := size + len(block)) > MAX_BYTES:
            limit = size_text(MAX_BYTES)
            raise Refusal(f"layer {layer[7:19]} has more than {limit}", fix=f"at most {limit} in a layer")
        digest.update(block)
        yield block
    if f"sha256:{digest.hexdigest()}" != layer:
        raise Refusal(f"layer {layer[7:19]} is damaged: it has another checksum", fix="an intact image")


def _compressed(blocks: Iterator[bytes]) -> Iterator[bytes]:
    """Members that follow each other count as one file (RFC 1952, 2.2), so each block gets a thread."""
    with ThreadPoolExecutor(_THREADS) as pool:
        while batch := list(islice(blocks, _THREADS)):
            yield from pool.map(partial(gzip.compress, compresslevel=6, mtime=0), batch)


def _write(blocks: Iterable[bytes], target: Path) -> str:
    digest = hashlib.sha256()
    target.touch(mode=0o600)
    with target.open("wb") as file:
        for block in blocks:
            digest.update(block)
            file.write(block)
        file.flush()
        os.fsync(file.fileno())
    return digest.hexdigest()
