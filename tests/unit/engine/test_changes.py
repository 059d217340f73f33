"""Changes as text."""

from __future__ import annotations

from core.engine.changes import MAX_LINES, diff_text, list_changes
from core.engine.step import Change


def test_the_diff_contains_every_change() -> None:
    changes = [
        Change("create", "file /etc/a", after="one\ntwo"),
        Change("update", "file /etc/b", before="old\nsame", after="new\nsame"),
        Change("restart", "unit a.service"),
    ]
    assert diff_text(changes).splitlines() == [
        "+ create file /etc/a",
        "    @@ -0,0 +1,2 @@",
        "    +one",
        "    +two",
        "~ update file /etc/b",
        "    @@ -1,2 +1,2 @@",
        "    -old",
        "    +new",
        "     same",
        "↻ restart unit a.service",
    ]


def test_secrets_are_never_shown() -> None:
    text = diff_text([Change("create", "file /etc/key", after="very private", secret=True)])
    assert text == "+ create file /etc/key  (content hidden)"


def test_long_diffs_are_truncated() -> None:
    text = diff_text([Change("create", "file /etc/long", after="\n".join(str(n) for n in range(2 * MAX_LINES)))])
    assert len(text.splitlines()) == MAX_LINES + 1
    assert text.endswith("more lines")


def test_the_stored_outline_has_names_and_counts_but_no_content() -> None:
    changes = [
        Change("create", "file /etc/a", after="one\ntwo"),
        Change("update", "file /etc/b", before="old\nsame", after="new\nsame"),
        Change("create", "file /etc/key", after="very\nprivate", secret=True),
        Change("create", "package etcd"),
    ]
    assert list_changes(changes).splitlines() == [
        "+ create file /etc/a  (+2 −0 lines)",
        "~ update file /etc/b  (+1 −1 lines)",
        "+ create file /etc/key",
        "+ create package etcd",
    ]
    assert list_changes([Change("start", f"unit {n}") for n in range(MAX_LINES + 2)]).endswith("… 2 more")
