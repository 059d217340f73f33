"""The secrets that clients have sent, by the id of their environment, so that a name used again inherits none."""

from __future__ import annotations

import hashlib
import os
import time
from collections.abc import Collection, Mapping
from functools import cached_property
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

from core.api.team.tasks import StoredSecret
from core.store.database import Database
from core.store.keys import read_private, write_private
from core.support.errors import Refusal

_NONCE = 12
_FIX = "put the former file back, or restore the server from its backup"


class Secrets:
    """The table of secrets; each is encrypted with a key outside the home, and bound to its environment and name."""

    def __init__(self, database: Database, key_file: Path) -> None:
        self._database = database
        self.key_file = key_file

    def prepare(self) -> None:
        """Create the key if none is needed yet. Raises `Refusal` if stored secrets cannot be read with it."""
        row = self._database.row("SELECT environment, name FROM secrets LIMIT 1")
        if row is not None:
            self.read(row["environment"], row["name"])
        elif not self.key_file.exists():
            write_private(self.key_file, os.urandom(32).hex().encode())

    def names(self, environment: str) -> list[StoredSecret]:
        query = "SELECT name, sender, sent FROM secrets WHERE environment = ? ORDER BY name"
        return [StoredSecret(**dict(row)) for row in self._database.rows(query, (environment,))]

    def read(self, environment: str, name: str) -> bytes | None:
        row = self._database.row("SELECT sealed FROM secrets WHERE environment = ? AND name = ?", (environment, name))
        return self.unseal(row["sealed"], f"{environment} {name}") if row else None

    def write(self, environment: str, contents: Mapping[str, bytes], sender: str) -> list[str]:
        """Store the contents that differ, so that the same one again makes no plan stale; returns their names."""
        with self._database.transaction() as connection:
            changed = [name for name, content in contents.items() if self.read(environment, name) != content]
            for name in changed:
                row = (environment, name, self.seal(contents[name], f"{environment} {name}"), sender, time.time())
                connection.execute("INSERT OR REPLACE INTO secrets VALUES (?, ?, ?, ?, ?)", row)
        return changed

    def revision(self, environment: str, names: Collection[str]) -> str:
        """A text that changes with these secrets, and reveals nothing of them."""
        stamps = [(secret.name, secret.sent) for secret in self.names(environment) if secret.name in names]
        return hashlib.sha256(repr(stamps).encode()).hexdigest()

    def transfer(self, former: str, environment: str) -> None:
        """Give an environment the secrets that it had under another id."""
        for secret in self.names(former):
            self.write(environment, {secret.name: self.read(former, secret.name) or b""}, secret.sender)

    def prune(self, environments: Collection[str], age: float) -> None:
        """Delete the secrets of all other environments, unless one is new: its import may still wait."""
        query = "SELECT environment FROM secrets GROUP BY environment HAVING MAX(sent) < ?"
        with self._database.transaction() as connection:
            present = {row[0] for row in connection.execute(query, (time.time() - age,))}
            connection.executemany("DELETE FROM secrets WHERE environment = ?", zip(present - {*environments}))

    def seal(self, content: bytes, purpose: str) -> bytes:
        nonce = os.urandom(_NONCE)
        return nonce + self._cipher.encrypt(nonce, content, purpose.encode())

    def unseal(self, sealed: bytes, purpose: str) -> bytes:
        try:
            return self._cipher.decrypt(sealed[:_NONCE], sealed[_NONCE:], purpose.encode())
        except InvalidTag:
            raise Refusal("the secrets were stored with another key", where=str(self.key_file), fix=_FIX) from None

    @cached_property
    def _cipher(self) -> ChaCha20Poly1305:
        try:
            return ChaCha20Poly1305(bytes.fromhex((read_private(self.key_file) or b"").decode()))
        except ValueError:
            raise Refusal("the key of the secrets is missing or damaged", where=str(self.key_file), fix=_FIX) from None
