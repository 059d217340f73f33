"""The events that wait for the webhook, so that neither a restart nor an outage of the receiver loses one."""

from __future__ import annotations

import time

import msgspec

from core.store.database import Database

KEPT_SECONDS = 86400


class Events:
    """The table of events that were not delivered yet."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def add(self, event: str, environment: str, text: str, **details: object) -> None:
        now = time.time()
        body = msgspec.json.encode({"event": event, "time": now, "environment": environment, "text": text, **details})
        with self._database.transaction() as connection:
            connection.execute("DELETE FROM events WHERE created < ?", (now - KEPT_SECONDS,))
            connection.execute("INSERT INTO events VALUES (NULL, ?, ?)", (now, body.decode()))

    def waiting(self) -> list[tuple[int, str]]:
        """The ids and bodies of the undelivered events, oldest first. An event is given up after a day."""
        query = "SELECT id, body FROM events WHERE created >= ? ORDER BY id"
        return [(row["id"], row["body"]) for row in self._database.rows(query, (time.time() - KEPT_SECONDS,))]

    def remove(self, number: int) -> None:
        with self._database.transaction() as connection:
            connection.execute("DELETE FROM events WHERE id = ?", (number,))
