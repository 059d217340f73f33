"""Table models: order, filter, marks, and columns that fit."""

from __future__ import annotations

from dataclasses import dataclass

import pytest

from tui.widgets.glyphs import UNICODE, State
from tui.widgets.table import Column, Table, natural_key
from tui.widgets.table_columns import details, fit_columns, header_line, row_line, short_age, table_text
from tui.widgets.text import plain, width_of

NOW = 1000.0


@dataclass(frozen=True)
class Thing:
    key: str
    size: int = 0
    born: float = NOW
    state: State = "ready"
    note: str = ""


def table(*things: Thing) -> Table[Thing]:
    columns = [
        Column[Thing]("name", lambda thing, now: thing.key, lambda thing: (natural_key(thing.key),)),
        Column[Thing]("status", lambda thing, now: thing.state, lambda thing: (thing.state,), shows_state=True),
        Column[Thing]("size", lambda thing, now: str(thing.size), lambda thing: (thing.size,), right=True),
        Column[Thing]("note", lambda thing, now: thing.note, lambda thing: (thing.note,), wide=True),
        Column[Thing]("age", lambda thing, now: short_age(now - thing.born), lambda thing: (-thing.born,), ages=True),
    ]
    made = Table(columns, lambda thing: thing.state)
    made.apply({thing.key: thing for thing in things})
    return made


def keys(shown: Table[Thing]) -> list[str]:
    return [shown[number].key for number in range(len(shown))]


def test_numbers_in_names_sort_numerically() -> None:
    assert keys(table(Thing("node-10"), Thing("node-9"), Thing("Node-1"))) == ["Node-1", "node-9", "node-10"]


def test_an_update_that_keeps_the_order_returns_only_its_line() -> None:
    shown = table(*(Thing(f"t-{number}") for number in range(100)))
    assert shown.apply({"t-7": Thing("t-7", size=3), "t-9": Thing("t-9", size=4)}) == [7, 9]
    assert shown[7].size == 3


def test_added_removed_and_moved_rows_change_all_lines() -> None:
    shown = table(Thing("a", 1), Thing("b", 2), Thing("c", 3))
    shown.sort_by(2, descending=True)
    assert keys(shown) == ["c", "b", "a"]
    assert shown.apply({"a": Thing("a", 9)}) is None
    assert keys(shown) == ["a", "c", "b"]
    assert shown.apply({"c": None}) is None
    assert keys(shown) == ["a", "b"]
    assert shown.apply({"never": None}) == []


@pytest.mark.parametrize("descending", [False, True])
@pytest.mark.parametrize("column", [1, 2, 3, 4])
def test_equal_rows_are_sorted_by_name_in_both_directions(column: int, descending: bool) -> None:
    names = [f"web-{number}" for number in (10, 2, 1, 33)]
    shown = table(*map(Thing, names))
    shown.sort_by(column, descending)
    assert keys(shown) == ["web-1", "web-2", "web-10", "web-33"]
    shown.apply({"web-5": Thing("web-5")})
    assert keys(shown) == ["web-1", "web-2", "web-5", "web-10", "web-33"]
    shown.apply({"web-2": Thing("web-2", 9, 1.0, "working", "x")})
    assert [key for key in keys(shown) if key != "web-2"] == ["web-1", "web-5", "web-10", "web-33"]


def test_ages_sort_the_youngest_first() -> None:
    shown = table(Thing("old", born=1), Thing("young", born=900))
    shown.sort_by(4)
    assert keys(shown) == ["young", "old"]


def test_a_filter_follows_row_updates() -> None:
    shown = table(Thing("web-1", 5), Thing("web-2", 1), Thing("db", 7))
    shown.narrow(lambda thing: thing.key.startswith("web") and thing.size > 2)
    assert (keys(shown), shown.total) == (["web-1"], 3)
    assert shown.apply({"web-2": Thing("web-2", 8)}) is None
    assert keys(shown) == ["web-1", "web-2"]
    assert shown.number_of("db") is None


def test_only_faults_are_shown_on_request() -> None:
    shown = table(Thing("a"), Thing("b", state="failed"), Thing("c", state="degraded"), Thing("d", state="working"))
    shown.narrow(None, only_faults=True)
    assert keys(shown) == ["b", "c"]


def test_marks_follow_their_rows() -> None:
    shown = table(Thing("a"), Thing("b"), Thing("c"))
    shown.mark(["c", "a", "gone"])
    assert [thing.key for thing in shown.marked_rows] == ["c", "a"]
    shown.apply({"a": None})
    assert [thing.key for thing in shown.marked_rows] == ["c"]
    shown.mark(["b", "c"])
    assert list(shown.marked) == ["c", "b"]
    shown.mark(["b", "c"])
    assert not shown.marked
    assert shown.keys_between(1, 0) == ["b", "c"]


def test_wide_and_hidden_columns() -> None:
    shown = table(Thing("a", note="x"))
    assert shown.shown_columns == [0, 1, 2, 4]
    shown.wide, shown.hidden = True, frozenset({"size", "name"})
    assert shown.shown_columns == [0, 1, 3, 4]


def test_long_names_shrink_in_the_middle_and_numbers_never() -> None:
    thing = Thing("a-very-long-name-of-a-pod-6c9f7d4b5-x2kqp", 1234567, note="n" * 30)
    shown = table(thing)
    shown.wide = True
    shown.measure(0, 1, NOW)
    for width in (160, 80, 60, 40, 30):
        columns = fit_columns(shown, width)
        assert width_of(row_line(shown, thing, columns, NOW, UNICODE)) <= width
    narrow = fit_columns(shown, 40)
    words = plain(row_line(shown, thing, narrow, NOW, UNICODE))
    assert "…" in words
    assert narrow.more
    assert plain(header_line(shown, narrow, UNICODE)).endswith("…")
    panned = fit_columns(shown, 40, left=1)
    assert "1234567" in plain(row_line(shown, thing, panned, NOW, UNICODE))


def test_the_heading_marks_the_sort_column() -> None:
    shown = table(Thing("a", 5))
    shown.sort_by(2, descending=True)
    head = plain(header_line(shown, fit_columns(shown, 100), UNICODE))
    assert "SIZE↓" in head
    assert "NAME " in head


def test_a_row_shows_its_state_as_symbol_word_and_tone() -> None:
    thing = Thing("a", state="failed")
    shown = table(thing)
    shown.mark(["a"])
    assert plain(row_line(shown, thing, fit_columns(shown, 100), NOW, UNICODE)).startswith(" ◆✖ a")
    shown.marked.clear()
    tones = {span.text.strip(): span.tone for span in row_line(shown, thing, fit_columns(shown, 100), NOW, UNICODE)}
    assert (tones["✖"], tones["failed"], tones["0"]) == ("bad", "bad", "text")


def test_a_table_is_exported_as_text_and_a_row_as_details() -> None:
    thing = Thing("a", 5, born=NOW - 90, note="hidden")
    assert table_text(table(thing), NOW) == "name\tstatus\tsize\tage\na\tready\t5\t1m\n"
    assert details(table(thing), thing, NOW)["note"] == "hidden"


def test_an_exported_table_has_no_formula_and_no_control_character() -> None:
    thing = Thing('=HYPERLINK("x")\t\x1b]0;TITLE\x07\nb', -5, born=NOW - 90)
    assert table_text(table(thing), NOW).splitlines()[1:] == ['\'=HYPERLINK("x")  b\tready\t-5\t1m']


def test_ages_are_short() -> None:
    assert [short_age(seconds) for seconds in (-1, 59, 60, 7200, 200000)] == ["0s", "59s", "1m", "2h", "2d"]


def test_prose_gets_the_most_room_and_is_truncated_at_its_end() -> None:
    columns = [
        Column[Thing]("seen", lambda thing, now: "41s", lambda thing: (), ages=True),
        Column[Thing]("object", lambda thing, now: "pod/queue-7d9c5b-m4rtl", lambda thing: ()),
        Column[Thing]("namespace", lambda thing, now: "kube-system", lambda thing: ()),
        Column[Thing]("message", lambda thing, now: thing.note, lambda thing: (), prose=True),
    ]
    shown = Table(columns, lambda thing: thing.state)
    thing = Thing("a", note="Back-off restarting failed container broker in pod queue-7d9c5b-m4rtl " * 3)
    shown.apply({"a": thing})
    shown.measure(0, 1, NOW)
    rooms = {}
    for width in (200, 98, 76, 64, 40):
        columns_there = fit_columns(shown, width)
        words = plain(row_line(shown, thing, columns_there, NOW, UNICODE))
        assert width_of(row_line(shown, thing, columns_there, NOW, UNICODE)) <= width
        assert "Back-off restarting failed" in words
        assert words.rstrip().endswith("…")
        rooms[width] = dict(zip(columns_there.columns, columns_there.widths, strict=True))
    assert "pod/queue-7d9c5b-m4rtl" in plain(row_line(shown, thing, fit_columns(shown, 200), NOW, UNICODE))
    assert (rooms[98][3], rooms[76][3]) == (58, 36)
    assert 1 in rooms[64]
    assert 2 not in rooms[64]
    assert list(rooms[40]) == [0, 3]
