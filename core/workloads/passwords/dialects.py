"""Tries and sets passwords with the client program in a database's own container.

Passwords travel on standard input, so they are in no argument, and in no request that an API server logs.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import secrets
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Protocol

from core.kube.streams.exec import ExecResult
from core.model.databases import Database, Login
from core.support.errors import Trouble
from core.support.redact.known import KnownSecrets

LAUNCHER = (
    'IFS= read -r secret; IFS= read -r sql; secret=$(printf "%b." "$secret"); export "$1=${secret%.}"; shift; '
    'printf "%s\\n" "$sql" | "$@"'
)
"""Reads a password and a line of SQL, and runs a client with the password in the variable that `$1` names."""

NOT_STARTED = -1
"""The status of a command whose container has just ended."""

_NO_PROGRAM = (126, 127)


class Answer(Enum):
    """What a server says to a login."""

    ACCEPTED = "accepts"
    DENIED = "lacks that user, or accepts no password that is known here"
    SILENT = "does not answer"
    NO_CLIENT = "cannot run its client program"


@dataclass(frozen=True, slots=True)
class Shell:
    """A running container: its `address` for others, and how to `run` a command with some input in it."""

    address: str
    run: Callable[[Sequence[str], bytes], Awaitable[ExecResult]]

    async def ask(self, variable: str, password: str, client: Sequence[str], sql: str) -> ExecResult:
        escaped = "".join(f"\\0{byte:03o}" for byte in _bytes(password))
        return await self.run(("sh", "-c", LAUNCHER, "sh", variable, *client), _bytes(f"{escaped}\n{sql}\n"))


Setter = Callable[[], Awaitable[None]]


class Client(Protocol):
    """A dialect's way to its server."""

    async def check(self, login: Login) -> Answer:
        """Try a login as an application would."""

    async def setter(self, login: Login, known: Sequence[str]) -> Setter | Answer:
        """What sets the login's password, getting in with one of the `known` ones if need be; or why nothing does."""


@dataclass(frozen=True, slots=True)
class Postgresql:
    """The image trusts its socket and 127.0.0.1 (initdb's default), so only its own address tests a password."""

    shell: Shell
    settings: str = ""

    async def check(self, login: Login) -> Answer:
        result = await self._ask(login.user, login.password, "SELECT 1", f"host={self.shell.address}")
        return _answer(result, b"password authentication failed")

    async def setter(self, login: Login, known: Sequence[str]) -> Setter | Answer:
        for password in dict.fromkeys((login.password, *known)):
            result = await self._ask(login.user, password, "SHOW password_encryption")
            if (answer := _answer(result, b"authentication failed", b"does not exist")) is not Answer.DENIED:
                break
        if answer is not Answer.ACCEPTED:
            return answer
        sql = f"SET log_statement = none; ALTER ROLE CURRENT_USER PASSWORD {_stored_form(login, result.stdout)}"

        async def set_password() -> None:
            _require(await self._ask(login.user, password, sql), login)

        return set_password

    async def _ask(self, user: str, password: str, sql: str, host: str = "") -> ExecResult:
        target = f"dbname=template1 connect_timeout=5 {self.settings} {host}".strip()
        client = ("psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "-U", user, "-d", target)
        return await self.shell.ask("PGPASSWORD", password, client, f"{sql};")


def _stored_form(login: Login, method: bytes) -> str:
    """The password as the server stores it, so that no log can have it (postgresql.org, "pg_authid"; RFC 5802).

    The server itself normalizes one that is not ASCII (RFC 4013), so it gets that one as it is.
    """
    data = _bytes(login.password)
    if method.strip() != b"scram-sha-256":
        return f"'md5{hashlib.md5(data + _bytes(login.user), usedforsecurity=False).hexdigest()}'"
    if not login.password.isascii():
        return "E'" + "".join(f"\\x{byte:02x}" for byte in data) + "'"
    salted = hashlib.pbkdf2_hmac("sha256", data, salt := secrets.token_bytes(16), 4096)
    client_key, server_key = (hmac.digest(salted, name, "sha256") for name in (b"Client Key", b"Server Key"))
    parts = (base64.b64encode(part).decode() for part in (salt, hashlib.sha256(client_key).digest(), server_key))
    return "'SCRAM-SHA-256$4096:{}${}:{}'".format(*parts)


@dataclass(slots=True)
class Mysql:
    """MariaDB or MySQL. Root has a password there, so a change needs a former one, or the account's own."""

    shell: Shell
    _program: str = "mariadb"

    async def check(self, login: Login) -> Answer:
        return _answer(await self._ask(login.user, login.password, "SELECT 1"), b"ERROR 1045")

    async def setter(self, login: Login, known: Sequence[str]) -> Setter | Answer:
        passwords = dict.fromkeys((login.password, *known, ""))
        for user, password in ((user, each) for user in dict.fromkeys(("root", login.user)) for each in passwords):
            result = await self._ask(user, password, "SELECT @@skip_networking, VERSION()")
            if (answer := _answer(result, b"ERROR 1045", b"ERROR 1698")) is not Answer.DENIED:
                break
        if answer is not Answer.ACCEPTED:
            return answer
        if result.stdout.split()[:1] != [b"0"]:
            # The entry point's own server, which is still making the accounts.
            return Answer.SILENT
        sql = await self._as_root(login, password) if user == "root" else _as_oneself(login, result.stdout)

        async def set_password() -> None:
            _require(await self._ask(user, password, f"SET SESSION sql_mode = ''; {sql}"), login)

        return set_password if sql else Answer.DENIED

    async def _as_root(self, login: Login, password: str) -> str:
        """One statement for the account at all of its hosts; "" if there is none."""
        user = _quoted(login.user)
        query = f"SELECT Host FROM mysql.user WHERE User = {user} AND plugin NOT LIKE '%socket'"
        hosts = _require(await self._ask("root", password, query), login).stdout.decode().split()
        accounts = ", ".join(f"{user}@{_quoted(host)} IDENTIFIED BY {_quoted(login.password)}" for host in hosts)
        return accounts and f"ALTER USER {accounts}"

    async def _ask(self, user: str, password: str, sql: str) -> ExecResult:
        """MariaDB's images since 11.0 have no `mysql`, and MySQL's no `mariadb`."""
        options = ("--batch", "--skip-column-names", "--binary-mode", "--default-character-set=utf8mb4", "-u", user)
        result = await self.shell.ask("MYSQL_PWD", password, (self._program, *options), f"{sql};")
        if result.status in _NO_PROGRAM and self._program != "mysql":
            self._program = "mysql"
            return await self._ask(user, password, sql)
        return result


def _as_oneself(login: Login, version: bytes) -> str:
    password = _quoted(login.password)
    return f"SET PASSWORD = PASSWORD({password})" if b"MariaDB" in version else f"SET PASSWORD = {password}"


def _quoted(text: str) -> str:
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'").replace("\n", "\\n").replace("\r", "\\r") + "'"


def client_of(database: Database, shell: Shell) -> Client:
    """The client of a database with a dialect."""
    if database.engine.dialect == "mysql":
        return Mysql(shell)
    ports = [port.port for port in database.application.ports]
    return Postgresql(shell, f"port={ports[0]}" if ports and 5432 not in ports else "")


def _answer(result: ExecResult, *denials: bytes) -> Answer:
    if result.status == 0:
        return Answer.ACCEPTED
    if result.status in _NO_PROGRAM:
        return Answer.NO_CLIENT
    return Answer.DENIED if any(denial in result.stderr for denial in denials) else Answer.SILENT


def _require(result: ExecResult, login: Login) -> ExecResult:
    """Only the first line of an error is shown, up to where it quotes the statement."""
    if result.status:
        line = result.stderr.decode(errors="replace").strip().partition("\n")[0].partition(" near ")[0]
        reason = KnownSecrets([_bytes(login.password)], shortest=1).hide(line)
        raise Trouble(f"the database has not taken {login.variable} for user {login.user}: {reason}")
    return result


def _bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")
