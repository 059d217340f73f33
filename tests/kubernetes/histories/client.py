"""An application that logs in to PostgreSQL over the network with its own variables, and a visitor who writes by it."""

from __future__ import annotations

import subprocess
import threading
import time
import uuid

from tests.kubernetes.applications import Part

PORT, DATA = 8080, "/var/lib/postgresql/data"
REFUSED = "password authentication failed"

PATIENCE = 45.0
"""Seconds that the database may take to answer after a command has ended."""

_ASK = """#!/bin/sh
query=$(head -c "$CONTENT_LENGTH")
answer=$(PGPASSWORD=${QUERY_STRING:-$PGPASSWORD} psql -Atq -c "$query" 2>&1) || echo "Status: 409 Conflict"
printf 'Content-Type: text/plain\\n\\n%s' "$answer"
"""
_SERVE = f"""mkdir -p /www/cgi-bin; cd /www; cp /etc/ask cgi-bin; chmod +x cgi-bin/ask; echo >index.html
exec httpd -f -p {PORT}"""


def client_application(host: Part, password: Part) -> Part:
    """It runs the query in a request's body. The request may name a password to try in place of its own."""
    return {
        "name": "client",
        "image": "postgres:17",
        "command": ["sh", "-ec", _SERVE],
        "env": {"PGHOST": host, "PGPASSWORD": password, "PGUSER": "postgres", "PGCONNECT_TIMEOUT": "3"},
        "files": {"/etc/ask": _ASK},
        "volumes": {DATA: {"kind": "temporary"}},
        "ports": [{"port": PORT, "scope": "public", "published": PORT}],
        "probe": {"kind": "tcp", "port": PORT, "period": 2},
        "grace_period": 1,
        "watch": 1,
    }


class Client:
    """Writes while it is open. `acknowledged` are the rows that the database must have."""

    def __init__(self, address: str) -> None:
        self.acknowledged: set[str] = set()
        self._url = f"http://{address}:{PORT}/cgi-bin/ask"
        self._closing = threading.Event()
        self._writer = threading.Thread(target=self._write_steadily)

    def __enter__(self) -> Client:
        self.create_table()
        self._writer.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._closing.set()
        self._writer.join()

    def create_table(self) -> None:
        self.ask("create table if not exists ledger (entry text primary key)")

    def write(self) -> str:
        """Returns a new row, once it is acknowledged."""
        self.ask(_insertion(row := uuid.uuid4().hex))
        self.acknowledged.add(row)
        return row

    def rows(self) -> set[str]:
        return set(self.ask("select entry from ledger").split())

    def missing(self) -> set[str]:
        acknowledged = set(self.acknowledged)
        return acknowledged - self.rows()

    def edition(self) -> int:
        return int(self.in_database("echo $EDITION"))

    def in_database(self, command: str) -> str:
        """The output of a shell command in the database's container."""
        return self.ask(f"create temp table lines (line text); copy lines from program $${command}$$; table lines")

    def is_refused(self, password: str) -> bool:
        return REFUSED in self.attempt("select 1", password).stdout

    def is_answered(self, password: str = "") -> bool:
        return self.attempt("select 1", password).returncode == 0

    def ask(self, query: str) -> str:
        deadline = time.monotonic() + PATIENCE
        while (answer := self.attempt(query)).returncode:
            assert time.monotonic() < deadline, f"{self._url}: {query}: {answer.stdout or answer.stderr}"
            time.sleep(0.5)
        return answer.stdout

    def attempt(self, query: str, password: str = "") -> subprocess.CompletedProcess[str]:
        words = ["curl", "-sS", "--fail-with-body", "--noproxy", "*", "--max-time", "10", "--data-raw", query]
        return subprocess.run([*words, f"{self._url}?{password}"], capture_output=True, text=True, check=False)

    def _write_steadily(self) -> None:
        while not self._closing.wait(1):
            if self.attempt(_insertion(row := uuid.uuid4().hex)).returncode == 0:
                self.acknowledged.add(row)


def _insertion(row: str) -> str:
    """An attempt whose answer was lost may be repeated."""
    return f"insert into ledger values ('{row}') on conflict do nothing"
