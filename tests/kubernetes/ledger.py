"""A client that writes rows to PostgreSQL steadily, and remembers which of them were acknowledged."""

from __future__ import annotations

import itertools
import os
import subprocess
import threading
import time
from pathlib import Path

PATIENCE = 180.0
"""Seconds that the database may take to accept rows again."""

_PSQL = max(map(str, Path("/usr/lib/postgresql").glob("*/bin/psql")), default="psql")
"""Debian's wrapper in Perl takes longer to start than a row takes to write."""


class Ledger:
    """Writes while it is open. `acknowledged` are the rows that the database must have."""

    def __init__(self, address: str, port: int, password: str) -> None:
        self.acknowledged: list[int] = []
        self.answered: list[float] = []
        self._client = (_PSQL, "-h", address, "-p", str(port), "-U", "postgres", "-At", "-c")
        self._environ = os.environ | {"PGPASSWORD": password, "PGCONNECT_TIMEOUT": "3"}
        self._closing = threading.Event()
        self._writer = threading.Thread(target=self._write)

    def __enter__(self) -> Ledger:
        self.ask("create table ledger (number integer primary key)")
        self._writer.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._closing.set()
        self._writer.join()

    def wait_for_writes(self) -> None:
        """Wait until the database has accepted some more rows."""
        enough, deadline = len(self.acknowledged) + 10, time.monotonic() + PATIENCE
        while len(self.acknowledged) < enough:
            assert time.monotonic() < deadline, f"no row is accepted: {self.ask('select count(*) from ledger')}"
            time.sleep(0.1)

    def missing(self) -> set[int]:
        """The acknowledged rows that the database does not have, once it accepts rows again."""
        self.wait_for_writes()
        acknowledged = set(self.acknowledged)
        return acknowledged - set(map(int, self.ask("select number from ledger").split()))

    def longest_pause(self) -> float:
        """The most seconds between two acknowledged rows."""
        return max(later - earlier for earlier, later in itertools.pairwise(self.answered))

    def _write(self) -> None:
        for number in itertools.count():
            try:
                self.ask(f"insert into ledger values ({number})")
                self.acknowledged.append(number)
                self.answered.append(time.time())
            except (AssertionError, subprocess.TimeoutExpired):
                pass  # The database is away, and has promised nothing.
            if self._closing.wait(0.3):
                return

    def ask(self, query: str) -> str:
        words = (*self._client, query)
        completed = subprocess.run(words, env=self._environ, capture_output=True, text=True, timeout=20, check=False)
        assert completed.returncode == 0, f"{query}: {completed.stderr}"
        return completed.stdout
