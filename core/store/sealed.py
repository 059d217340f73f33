"""Encrypts a stream with a passphrase: scrypt derives the key, ChaCha20-Poly1305 seals one chunk at a time.

A chunk's nonce is its number and whether it is the last one, so that none can be moved, dropped or added unnoticed:
the STREAM construction, as age uses it (https://c2sp.org/age, "Payload"). The work factor is that of OWASP's Password
Storage Cheat Sheet.
"""

from __future__ import annotations

import hmac
import io
import os
import unicodedata
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, BinaryIO

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

_SALT, _NONCE, _KEY, _CHECK, _TAG = 16, 12, 32, 16, 16
CHUNK = 1 << 16
_WORK = 2**17
"""128 MiB of memory per attempt. Another factor needs a new format of the files that contain encrypted content."""


class WrongPassphrase(Exception):
    """The passphrase is not the one that the content was sealed with."""


class Damaged(Exception):
    """The passphrase is right, but the content is not what was sealed."""


@dataclass(frozen=True, slots=True)
class Key:
    """Seals the chunks of one stream; `context` is clear text that is authenticated with each of them."""

    cipher: ChaCha20Poly1305 = field(repr=False)
    context: bytes

    def seal(self, number: int, chunk: bytes, *, last: bool) -> bytes:
        return self.cipher.encrypt(_nonce(number, last), chunk, self.context)

    def unseal(self, number: int, sealed: bytes, *, last: bool) -> bytes:
        try:
            return self.cipher.decrypt(_nonce(number, last), sealed, self.context)
        except InvalidTag:
            raise Damaged(f"chunk {number + 1} is not what was written") from None


def _nonce(number: int, last: bool) -> bytes:
    return number.to_bytes(_NONCE - 1, "big") + bytes([last])


class Sealer(io.RawIOBase):
    """A stream that hands what is written to `sink`, encrypted; the result opens only after `finish`."""

    def __init__(self, sink: Callable[[bytes], object], passphrase: str, context: bytes) -> None:
        salt = os.urandom(_SALT)
        self._key, check = _key_and_check(passphrase, salt, context)
        self._sink, self._pending, self._number = sink, bytearray(), 0
        sink(salt + check)

    def writable(self) -> bool:
        return True

    def write(self, content: Any) -> int:
        self._pending += content
        while len(self._pending) > CHUNK:
            self._seal_chunk(last=False)
        return len(content)

    def finish(self) -> None:
        """Write the last chunk."""
        self._seal_chunk(last=True)

    def _seal_chunk(self, *, last: bool) -> None:
        self._sink(self._key.seal(self._number, bytes(self._pending[:CHUNK]), last=last))
        del self._pending[:CHUNK]
        self._number += 1


def read_key(file: BinaryIO, passphrase: str, context: bytes) -> Key:
    """The key of the sealed stream at the file's position, which moves to the first chunk. Raises `WrongPassphrase`."""
    key, check = _key_and_check(passphrase, file.read(_SALT), context)
    if not hmac.compare_digest(check, file.read(_CHECK)):
        raise WrongPassphrase
    return key


class RandomAccess(io.RawIOBase):
    """A file of `_size` bytes, whose subclass reads from `_position`."""

    _position: int
    _size: int

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = max(0, offset + (0, self._position, self._size)[whence])
        return self._position


class Unsealer(RandomAccess):
    """The clear text of the chunks from a file's position to its end, in any order; reading raises `Damaged`."""

    def __init__(self, file: BinaryIO, key: Key) -> None:
        self._file, self._key, self._start = file, key, file.tell()
        sealed = file.seek(0, os.SEEK_END) - self._start
        self._last = max(sealed - 1, 0) // (CHUNK + _TAG)
        self._position, self._cached = 0, (-1, b"")
        self._size = self._last * CHUNK + len(self._chunk(self._last))

    def readinto(self, buffer: Any) -> int:
        if self._position >= self._size:
            return 0
        number, offset = divmod(self._position, CHUNK)
        plaintext = self._chunk(number)[offset : offset + len(buffer)]
        buffer[: len(plaintext)] = plaintext
        self._position += len(plaintext)
        return len(plaintext)

    def authenticate(self) -> None:
        """Check every chunk."""
        for number in range(self._last):
            self._chunk(number)

    def _chunk(self, number: int) -> bytes:
        if self._cached[0] != number:
            self._file.seek(self._start + number * (CHUNK + _TAG))
            self._cached = number, self._key.unseal(number, self._file.read(CHUNK + _TAG), last=number == self._last)
        return self._cached[1]


def unseal_format_1(sealed: bytes, passphrase: str) -> bytes:
    """Decrypt the content of format 1, which is one message. Raises `WrongPassphrase`, also if it is damaged."""
    salt, nonce, encrypted = sealed[:_SALT], sealed[_SALT : _SALT + _NONCE], sealed[_SALT + _NONCE :]
    # Format 1 took the passphrase as it was typed, so it may have been composed or decomposed.
    spellings = (passphrase, unicodedata.normalize("NFC", passphrase), unicodedata.normalize("NFD", passphrase))
    for spelling in dict.fromkeys(spellings):
        with suppress(InvalidTag, ValueError):
            return ChaCha20Poly1305(_derive(spelling, salt, _KEY)).decrypt(nonce, encrypted, None)
    raise WrongPassphrase


def _key_and_check(passphrase: str, salt: bytes, context: bytes) -> tuple[Key, bytes]:
    """The key, and check bytes that are stored to distinguish a wrong passphrase from damage."""
    # Keyboards and systems differ in whether "ü" is one code point or two (RFC 8265, 4.2.2).
    derived = _derive(unicodedata.normalize("NFC", passphrase), salt, _KEY + _CHECK)
    return Key(ChaCha20Poly1305(derived[:_KEY]), context), derived[_KEY:]


def _derive(passphrase: str, salt: bytes, length: int) -> bytes:
    return Scrypt(salt, length, _WORK, 8, 1).derive(passphrase.encode())
