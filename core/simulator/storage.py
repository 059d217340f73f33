"""Storage of a world: one SQLite file of buckets, which map keys to bytes. Changes are written in batches."""

from __future__ import annotations

import asyncio
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path

FLUSH_DELAY = 0.3
"""The longest time in seconds between a change and the write of its batch."""

Value = bytes | None | Callable[[], bytes | None]
"""The value of a key: bytes, None to delete the key, or a function that is called when the batch is written."""

# The column `room` holds the bucket's name, as in the databases of all releases.
_SCHEMA = """
CREATE TABLE IF NOT EXISTS items (
    room TEXT NOT NULL, key TEXT NOT NULL, value BLOB NOT NULL, PRIMARY KEY (room, key)
) WITHOUT ROWID
"""


class Storage:
    """Stores values within `FLUSH_DELAY` seconds. A kill may lose the last batch, but never a part of it.

    Without a path, values are kept in memory only.
    """

    def __init__(self, path: Path | None) -> None:
        if path is not None:
            # It contains the machines' private keys.
            path.touch(0o600)
        self._database = sqlite3.connect(path or ":memory:", isolation_level=None)
        self._database.execute("PRAGMA journal_mode = WAL")
        self._database.execute("PRAGMA synchronous = OFF")
        self._database.execute(_SCHEMA)
        self._dirty: dict[tuple[str, str], Value] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._closed = False

    def put(self, bucket: str, key: str, value: Value) -> None:
        """Store a value or delete the key. After `close`, nothing is stored."""
        if self._closed:
            return
        self._dirty[bucket, key] = value
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(FLUSH_DELAY, self.flush)

    def writer(self, bucket: str) -> Callable[[str, bytes | None], None]:
        """A function that stores values in one bucket."""
        return lambda key, value: self.put(bucket, key, value)

    def items(self, bucket: str) -> Iterator[tuple[str, bytes]]:
        """The items of a bucket, sorted by key."""
        self.flush()
        yield from self._database.execute(
            "SELECT key, value FROM items WHERE room = ? ORDER BY key", (bucket,)
        ).fetchall()

    def drop(self, bucket: str) -> None:
        """Delete a bucket."""
        self.flush()
        self._database.execute("DELETE FROM items WHERE room = ?", (bucket,))

    def flush(self) -> None:
        """Write the pending changes now."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if not self._dirty:
            return
        dirty, self._dirty = self._dirty, {}
        values = [(bucket, key, value() if callable(value) else value) for (bucket, key), value in dirty.items()]
        self._database.execute("BEGIN")
        self._database.executemany(
            "DELETE FROM items WHERE room = ? AND key = ?",
            [(bucket, key) for bucket, key, value in values if value is None],
        )
        self._database.executemany(
            "INSERT OR REPLACE INTO items VALUES (?, ?, ?)", [item for item in values if item[2] is not None]
        )
        self._database.execute("COMMIT")

    def close(self) -> None:
        """Write the pending changes and close the file."""
        self.flush()
        self._closed = True
        self._database.close()
