"""The records of a database's passwords stay readable."""

from __future__ import annotations

from pathlib import Path

from core.model.databases import Login
from core.store.vault import Vault
from core.workloads.passwords.records import PasswordRecord


def test_the_stored_records_are_read() -> None:
    record = PasswordRecord(Vault(Path(__file__).with_name("passwords")), "box", "rows")
    former, present = (Login("MARIADB_ROOT_PASSWORD", "root", password) for password in ("first", "second"))
    assert record.known == ["second", "first"]
    assert record.settled and record.settled.state == "in force" and record.settled.changed
    assert (record.differing([former]), record.differing([present])) == ([former], [])
