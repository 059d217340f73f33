"""The version number, the changelog and the table of stored formats agree with the code."""

from __future__ import annotations

import re
import sqlite3
import tomllib
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.main import main
from core.cluster.encryption.snapshot_label import SnapshotLabel
from core.machines.bundle.archive import Index
from core.store import change_history, export_file, trash
from core.store.migrations import migrate
from tests.manual.pages import PAGES, ROOT, table_rows

RELEASES = re.findall(r"^## (.+)$", PAGES["CHANGELOG.md"], re.MULTILINE)
FORMATS_PAGE = PAGES["docs/reference/formats.md"]
FORMATS = table_rows(FORMATS_PAGE, "Kind")


def test_the_changelog_begins_with_the_projects_version() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert RELEASES[0] == project["version"]
    assert sorted(set(RELEASES), key=lambda release: [*map(int, release.split("."))], reverse=True) == RELEASES


def test_the_command_shows_that_version() -> None:
    shown = CliRunner().invoke(main, ["--version"]).output
    assert shown == f"gondolier, version {RELEASES[0]}\n", "after changing the version: pip install --no-deps -e ."


@pytest.mark.parametrize(
    ("kind", "number"),
    [
        ("export and backup", export_file.FORMAT),
        ("bundle", Index("amd64").format),
        ("trash entry", trash.FORMAT),
        ("observed changes", change_history._FORMAT),
    ],
)
def test_the_table_lists_every_format_up_to_the_current_one(kind: str, number: int) -> None:
    assert _listed_formats(kind) == [str(earlier) for earlier in range(1, number + 1)]


def test_the_table_ends_with_the_format_of_a_new_database(tmp_path: Path) -> None:
    with closing(sqlite3.connect(tmp_path / "new.db")) as connection:
        migrate(connection, "a new database")
        assert _listed_formats("database")[-1] == str(connection.execute("PRAGMA user_version").fetchone()[0])


def test_the_table_says_how_a_snapshots_label_begins() -> None:
    (beginning,) = re.findall(r"the label begins with `(.+?)`", FORMATS_PAGE)
    assert f"{beginning} {{".encode() in SnapshotLabel("lab", "alpha.db.gz", {}).encoded()


def test_every_format_has_a_release_and_a_commit() -> None:
    assert {release for _, _, release, _, _ in FORMATS} <= set(RELEASES)
    assert all(re.fullmatch(r"`[0-9a-f]{7,}`", commit) for _, _, _, commit, _ in FORMATS)


def _listed_formats(kind: str) -> list[str]:
    return [cells[1] for cells in FORMATS if cells[0] == kind]
