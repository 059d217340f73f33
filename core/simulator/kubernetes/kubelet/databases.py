"""PostgreSQL, MariaDB and MySQL in simulated containers: their accounts, and the clients that use them.

As in the originals, the variables are read only into an empty data directory; PostgreSQL trusts its socket and
127.0.0.1, and the others trust nobody. The accounts are the file `ACCOUNTS` there, so they travel with the data.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from core.model.databases import program_of
from core.simulator.errors import MachineError
from core.simulator.kubernetes.kubelet.mounts import Mounts

ACCOUNTS = "simulated-accounts.json"
SERVERS = ("postgres", "mariadb", "mysql")

_STRING = r"'((?:[^'\\]|\\.)*)'"
Outcome = tuple[int, str]
"""A client's exit status, and its output or error."""


def accepts(accounts: str, user: str, password: str) -> bool:
    """Whether a login from another container works, by the text of the file `ACCOUNTS`."""
    stored = json.loads(accounts).get(user)
    if scram := re.fullmatch(r"SCRAM-SHA-256\$(\d+):(.+)\$.+:(.+)", stored or ""):
        salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(scram[2]), int(scram[1]))
        return hmac.digest(salted, b"Server Key", "sha256") == base64.b64decode(scram[3])
    return bool(stored == _hashed(password))


def _hashed(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


@dataclass(frozen=True, slots=True)
class Server:
    """The server in a container of one of the `SERVERS`, with that container's variables and files."""

    image: str
    variables: Mapping[str, str]
    file: Callable[[str], str | None]
    mounts: Mounts

    def initialize(self) -> None:
        """What the image's entry point does. Without a password, or on a full disk, the directory stays empty."""
        if any(self._declared().values()) and self.mounts.read(self._path) is None:
            with suppress(MachineError):
                self._save(self._first_accounts())

    def client(self, words: Sequence[str], variables: Mapping[str, str], sql: str) -> Outcome | None:
        """Run `psql`, `mariadb` or `mysql`; None if the image lacks it."""
        if words[0] != {"postgres": "psql"}.get(program_of(self.image), program_of(self.image)):
            return None
        accounts = self.file(self._path) or json.dumps(self._first_accounts())
        if words[0] == "psql":
            return self._psql(words, accounts, variables.get("PGPASSWORD", ""), sql)
        return self._mysql(words[words.index("-u") + 1], accounts, variables.get("MYSQL_PWD", ""), sql)

    def _psql(self, words: Sequence[str], accounts: str, password: str, sql: str) -> Outcome:
        user, host = words[words.index("-U") + 1], re.search(r"\bhost=(\S+)", " ".join(words))
        if host and host[1] not in ("127.0.0.1", "localhost") and not accepts(accounts, user, password):
            return 2, f'psql: error: FATAL:  password authentication failed for user "{user}"\n'
        if user not in json.loads(accounts):
            return 2, f'psql: error: FATAL:  role "{user}" does not exist\n'
        if change := re.search(rf"ALTER ROLE CURRENT_USER PASSWORD (E?){_STRING}", sql):
            text = bytes.fromhex(change[2].replace("\\x", "")).decode() if change[1] else change[2]
            self._save(json.loads(accounts) | {user: text if text.startswith("SCRAM-") else _hashed(text)})
            return 0, ""
        return 0, "scram-sha-256\n" if sql.startswith("SHOW") else "1\n"

    def _mysql(self, user: str, accounts: str, password: str, sql: str) -> Outcome:
        if not accepts(accounts, user, password):
            return 1, f"ERROR 1045 (28000): Access denied for user '{user}'@'localhost' (using password: YES)\n"
        if user != "root" and re.search(r"ALTER USER|mysql\.user", sql):
            return 1, "ERROR 1227 (42000) at line 1: Access denied; you need the CREATE USER privilege\n"
        if query := re.search(rf"SELECT Host .* User = {_STRING}", sql):
            return 0, "%\n" if _unescaped(query[1]) in json.loads(accounts) else ""
        changes = re.findall(rf"{_STRING}@'%' IDENTIFIED BY {_STRING}", sql)
        function = r"PASSWORD\(" if program_of(self.image) == "mariadb" else ""
        changes += [(user, text) for text in re.findall(rf"SET PASSWORD = {function}{_STRING}", sql)]
        if changes:
            self._save(json.loads(accounts) | {_unescaped(name): _hashed(_unescaped(text)) for name, text in changes})
            return 0, ""
        return 0, f"0\t{'11.4.0-MariaDB' if function else '8.4.0'}\n" if "VERSION" in sql else "1\n"

    def _first_accounts(self) -> dict[str, str]:
        return {user: _hashed(password) for user, password in self._declared().items() if user}

    def _declared(self) -> dict[str, str]:
        if program_of(self.image) == "postgres":
            return {self._setting("POSTGRES_USER") or "postgres": self._setting("POSTGRES_PASSWORD")}
        prefixes = ("MARIADB", "MYSQL") if program_of(self.image) == "mariadb" else ("MYSQL",)
        user, password, root, is_random = (
            next(filter(None, (self._setting(f"{prefix}_{name}") for prefix in prefixes)), "")
            for name in ("USER", "PASSWORD", "ROOT_PASSWORD", "RANDOM_ROOT_PASSWORD")
        )
        return {user: password, "root": "known to nobody" if is_random else root}

    def _setting(self, name: str) -> str:
        path = self.variables.get(f"{name}_FILE")
        return self.variables.get(name) or ((path and self.file(path)) or "").rstrip("\n")

    @property
    def _path(self) -> str:
        if program_of(self.image) != "postgres":
            return f"/var/lib/mysql/{ACCOUNTS}"
        return f"{self.variables.get('PGDATA', '/var/lib/postgresql/data')}/{ACCOUNTS}"

    def _save(self, accounts: Mapping[str, str]) -> None:
        self.mounts.write(self._path, json.dumps(accounts).encode())


def _unescaped(text: str) -> str:
    return re.sub(r"\\(.)", lambda escape: {"n": "\n", "r": "\r"}.get(escape[1], escape[1]), text)
