"""The records of undo: a file for each in the home's `undo/`, with its objects encrypted.

A file has a line with its format, a line with its summary, a nonce, and the rest compressed and sealed with
ChaCha20-Poly1305. The key is among the home's keys, so whatever copies the records without those gets no Secret.
"""

from __future__ import annotations

import os
import re
import time
import zlib
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

from core.store.home import private_directory
from core.store.keys import read_private, write_private
from core.support.errors import NotFound, Trouble

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

DAYS = 7
MOST = 500

_FORMAT = b"gondolier-undo 1\n"
_NAME = re.compile(r"\d{19}")
"""The time in nanoseconds."""
_NONCE, _KEY = 12, 32


class UndoFiles:
    """Implements `UndoStore`; several processes may use it at once."""

    def __init__(self, home: Path) -> None:
        self._directory = home / "undo"
        self._key = home / "keys" / "undo.key"

    async def add(self, summary: bytes, changes: bytes) -> str:
        name, nonce, head = f"{time.time_ns():019}", os.urandom(_NONCE), _FORMAT + summary + b"\n"
        with self._reporting():
            self._create_key()
            sealed = self._cipher().encrypt(nonce, zlib.compress(changes), head)
            write_private(self._directory / name, head + nonce + sealed)
            self._expire()
        return name

    async def summaries(self) -> Mapping[str, bytes]:
        with self._reporting():
            heads = {name: self._summary(name) for name in self._expire()}
        return {name: summary for name, summary in heads.items() if summary}

    async def read(self, id: str) -> bytes:
        from cryptography.exceptions import InvalidTag

        stored = read_private(self._directory / id) if _NAME.fullmatch(id) else None
        if stored is None or not stored.startswith(_FORMAT):
            raise NotFound(f"this action is not kept: undo reaches back {DAYS} days, and {MOST} actions")
        end = stored.find(b"\n", len(_FORMAT)) + 1
        try:
            packed = self._cipher().decrypt(stored[end : end + _NONCE], stored[end + _NONCE :], stored[:end])
        except (InvalidTag, ValueError):
            raise Trouble(f"the record is damaged, or {self._key} is not its key", where=f"undo/{id}") from None
        return zlib.decompress(packed)

    def _summary(self, name: str) -> bytes:
        """Empty for a later format, and for a record that another process has just removed."""
        with suppress(FileNotFoundError), (self._directory / name).open("rb") as file:
            return file.readline() if file.readline() == _FORMAT else b""
        return b""

    def _expire(self) -> list[str]:
        """Delete the old records; returns the others, newest first."""
        names = sorted((path.name for path in self._directory.glob("*") if _NAME.fullmatch(path.name)), reverse=True)
        oldest = time.time_ns() - DAYS * 86400 * 10**9
        kept = [name for name in names[:MOST] if int(name) > oldest]
        for name in names[len(kept) :]:
            (self._directory / name).unlink(missing_ok=True)
        return kept

    def _create_key(self) -> None:
        if self._key.exists():
            return
        fresh = private_directory(self._key.parent) / f".undo.{os.urandom(6).hex()}"
        write_private(fresh, os.urandom(_KEY))
        # If several processes do this, the first link wins and all of them use it.
        with suppress(FileExistsError):
            self._key.hardlink_to(fresh)
        fresh.unlink()

    def _cipher(self) -> ChaCha20Poly1305:
        from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

        key = read_private(self._key) or b""
        if len(key) != _KEY:
            raise Trouble("the key of undo is missing or damaged", where=str(self._key))
        return ChaCha20Poly1305(key)

    @contextmanager
    def _reporting(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise Trouble(f"the records cannot be used: {error.strerror}", where=str(self._directory)) from error
