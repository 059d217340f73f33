"""The records of undo: those of format 1 open, old ones go, and a damaged one costs only itself."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

import pytest

from core.backend import Backend, undo_files
from core.backend.undo_files import UndoFiles
from core.operations.undo.records import Record, Summary
from core.store.store import Store
from core.support.errors import NotFound, Trouble


async def test_a_record_of_format_1_opens(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    home = Path(shutil.copytree(Path(__file__).with_name("undo-1"), tmp_path / "home"))
    monkeypatch.setattr(undo_files, "DAYS", 100_000)
    ((name, summary),) = (await UndoFiles(home).summaries()).items()
    assert Summary.decode(summary).subject == "Secret default/keys"
    (change,) = Record.decode(await UndoFiles(home).read(name)).changes
    assert (change.verb, str(change.target)) == ("delete", "Secret default/keys")
    assert (change.before or {})["data"] == {"password": "c2VzYW1l"}


async def test_records_are_private_and_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(undo_files, "MOST", 2)
    files = UndoFiles(tmp_path)
    first, second, third = [await files.add(b"{}", b"[]") for _ in range(3)]
    assert list(await files.summaries()) == [third, second]
    assert {path.stat().st_mode & 0o077 for path in tmp_path.rglob("*")} == {0}
    with pytest.raises(NotFound):
        await files.read(first)
    later = time.time_ns() + 8 * 86400 * 10**9
    monkeypatch.setattr(time, "time_ns", lambda: later)
    with Store(tmp_path) as store:
        await (backend := Backend(store)).finish_opening()
        await backend.close()
    assert list((tmp_path / "undo").iterdir()) == []


async def test_a_damaged_record_is_refused(tmp_path: Path) -> None:
    files = UndoFiles(tmp_path)
    damaged, sound = await files.add(b"{}", b"1"), await files.add(b"{}", b"2")
    (tmp_path / "undo" / damaged).write_bytes((tmp_path / "undo" / damaged).read_bytes()[:-1])
    with pytest.raises(Trouble, match="damaged"):
        await files.read(damaged)
    assert await files.read(sound) == b"2"
