"""A newer version table is used only if it is whole, newer, and the one that its publisher means."""

from __future__ import annotations

import hashlib
from pathlib import Path

import pytest

from core.machines.artifacts import effective_table, version_table
from core.machines.artifacts import table as built_in
from core.machines.artifacts.updates import FILE, accept_update, list_newer
from core.support.errors import Refusal

TABLE = Path(built_in.__file__).with_name("versions.yaml").read_text(encoding="utf-8")
PATCH = version_table().versions("1.36")["kubernetes"]
NEWER = TABLE.replace(f"kubernetes: {PATCH}", "kubernetes: 1.36.99").encode()


def accept(home: Path, content: bytes) -> None:
    accept_update(home, content, hashlib.sha256(content).hexdigest())


def test_a_newer_patch_version_is_known_from_then_on(tmp_path: Path) -> None:
    (change,) = list_newer(effective_table(tmp_path), NEWER)
    assert (change.minor, change.component, change.before, change.after) == ("1.36", "kubernetes", PATCH, "1.36.99")
    accept(tmp_path, NEWER)
    assert effective_table(tmp_path).versions("1.36")["kubernetes"] == "1.36.99"
    assert effective_table(tmp_path).versions("1.37") == version_table().versions("1.37")
    assert list_newer(effective_table(tmp_path), NEWER) == []


def test_the_built_in_table_counts_where_it_is_newer(tmp_path: Path) -> None:
    accept(tmp_path, TABLE.replace(f"kubernetes: {PATCH}", "kubernetes: 1.36.1").encode())
    assert effective_table(tmp_path) == version_table()


def test_only_versions_are_taken_from_a_table(tmp_path: Path) -> None:
    accept(tmp_path, NEWER.replace(b"dl.k8s.io", b"example.org").replace(b'"1.37":', b'"1.99":'))
    assert effective_table(tmp_path).versions("1.36")["kubernetes"] == "1.36.99"
    assert effective_table(tmp_path).sources == version_table().sources
    assert effective_table(tmp_path).minors.keys() == version_table().minors.keys()


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (b"<html>", "has no `kubernetes`"),
        (b"a: [", "not a version table"),
        (b"\xff\xfe\x00", "not a version table"),
        (TABLE.replace("    runc:", "    crun:").encode(), "incomplete"),
        (TABLE.replace(f"kubernetes: {PATCH}", "kubernetes: 1.35.99").encode(), r"Kubernetes 1\.35\.99 for 1\.36"),
        (TABLE.replace(f"kubernetes: {PATCH}", "kubernetes: ../../x").encode(), "no valid version of kubernetes"),
        (TABLE.replace(f"kubernetes: {PATCH}", "kubernetes: 1.36.1").encode(), rf"is older.*{PATCH} is known"),
        (b"x" * 2_000_000, "too long"),
    ],
)
def test_a_damaged_or_older_table_is_refused(content: bytes, reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        list_newer(version_table(), content)


def test_a_table_without_the_right_digest_is_refused(tmp_path: Path) -> None:
    for digest in ("", "0" * 64):
        with pytest.raises(Refusal, match="digest"):
            accept_update(tmp_path, NEWER, digest)
    assert not (tmp_path / FILE).exists()


def test_a_table_that_was_damaged_later_says_how_to_go_on(tmp_path: Path) -> None:
    (tmp_path / FILE).write_text("kubernetes: 1")
    with pytest.raises(Refusal, match="delete this file"):
        effective_table(tmp_path)
