"""The version number, the changelog and the table of stored formats agree with the code."""

from __future__ import annotations

import re
import shutil
import sqlite3
import subprocess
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

SECTIONS = re.findall(r"^## (.+)$", PAGES["CHANGELOG.md"], re.MULTILINE)
RELEASES = SECTIONS[1:] if SECTIONS[0] == "Unreleased" else SECTIONS
COMMITS = dict(re.findall(r"^## (.+)\n\nCommit `([0-9a-f]{7,})`", PAGES["CHANGELOG.md"], re.MULTILINE))
FORMATS_PAGE = PAGES["docs/reference/formats.md"]
FORMATS = table_rows(FORMATS_PAGE, "Kind")


def test_the_changelog_begins_with_the_projects_version() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert RELEASES[0] == project["version"]
    assert sorted(set(RELEASES), key=lambda release: [*map(int, release.split("."))], reverse=True) == RELEASES


def test_the_changelog_names_the_commit_of_each_release() -> None:
    """A commit cannot name itself, so the first section gets its commit when the next one begins."""
    assert [release for release in SECTIONS[1:] if release not in COMMITS] == []


@pytest.mark.parametrize("release", COMMITS)
def test_that_commit_has_the_releases_version_and_its_tag_if_there_is_one(release: str) -> None:
    version = tomllib.loads(_git_at(release, "show", f"{COMMITS[release]}:pyproject.toml"))["project"]["version"]
    assert version == {"0.2.0": "0.1.0"}.get(release, release)
    tag = ("tag", "--list", f"v{release}")
    assert _git_at(release, *tag) == _git_at(release, *tag, "--points-at", COMMITS[release])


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
    assert {release for _, _, release, _, _ in FORMATS} <= set(SECTIONS)
    assert all(re.fullmatch(r"`[0-9a-f]{7,}`", commit) for _, _, _, commit, _ in FORMATS)


def _listed_formats(kind: str) -> list[str]:
    return [cells[1] for cells in FORMATS if cells[0] == kind]


def _git_at(release: str, *words: str) -> str:
    """The output of a Git command that needs the release's commit; a shallow checkout or an archive lacks that."""
    if not shutil.which("git") or _git("rev-parse", "--is-shallow-repository") != "false\n":
        pytest.skip(f"not applicable: this checkout has no history with {release}")
    return _git(*words)


def _git(*words: str) -> str:
    return subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=False).stdout
