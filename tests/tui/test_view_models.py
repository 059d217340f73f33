"""The other view models."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.access import Identity, Permission
from core.api.status import ReportLine
from core.cli.main import main as command_line
from tests.tui.fakes.data import ENDPOINTS, NOON, lab
from tui.main.pane.overview import start_lines
from tui.objects.endpoints import endpoints_of
from tui.runs.report import report_lines
from tui.state.console_actions import KEYED_ACTIONS, Permissions, describe_subjects, find_offer, offers
from tui.state.key_hints import hint_spans, key_hints, key_rows
from tui.state.statuses import Branch
from tui.state.tree import TreeLine, tree_lines
from tui.widgets.glyphs import ASCII, UNICODE, glyphs_for
from tui.widgets.health import age
from tui.widgets.highlighting import reader_lines
from tui.widgets.text import Line, Span, plain, shorten, spread, width_of, wrap_text


def line_named(name: str, branch: Branch | None = None) -> TreeLine:
    lines = tree_lines([branch or Branch(lab(), live=True)], frozenset(), "", NOON)
    return next(line for line in lines if line.key[-1] == name)


def text(lines: list[Line]) -> str:
    return "\n".join(plain(line) for line in lines)


# Text


def test_a_long_name_is_shortened_in_the_middle() -> None:
    assert shorten("web-6c9f7d4b5-x2kqp", 11, "…") == "web-6…x2kqp"
    assert shorten("gondolier-metrics-6c9f7d4b5-vr9qr", 19, "…") == "gondolier-met…vr9qr"
    assert shorten("short", 11, "…") == "short"
    assert shorten("long", 1, "…") == "l"


def test_the_left_side_is_shortened_before_the_right_one() -> None:
    row = spread((Span("a" * 30),), (Span("right"),), 20, "…")
    assert width_of(row) == 20
    assert plain(row).endswith("… right")


def test_texts_wrap_between_words_with_an_indent() -> None:
    rows = [plain(row) for row in reader_lines("  Told: one two three", "describe", 14, UNICODE)]
    assert rows == ["  Told: one ", "    two three"]
    assert [plain(row) for row in reader_lines("x" * 20, "plain", 12, UNICODE)] == ["x" * 12, "  " + "x" * 8]


def test_wrapped_text_is_aligned_below_its_start() -> None:
    rows = wrap_text((Span("head  "),), "one two three four five six", 26)
    assert [plain(row) for row in rows] == ["head  one two three four", "      five six"]


# Symbols


@pytest.mark.parametrize(
    ("environ", "encoding", "expected"),
    [
        ({"TERM": "xterm-256color"}, "UTF-8", UNICODE),
        ({"TERM": "xterm-256color"}, "utf8", UNICODE),
        ({"TERM": "xterm-256color"}, "ANSI_X3.4-1968", ASCII),
        ({"TERM": "linux"}, "UTF-8", ASCII),
        ({"TERM": "dumb"}, "UTF-8", ASCII),
        ({"TERM": "vt100"}, "UTF-8", ASCII),
        ({"TERM": "xterm", "LC_ALL": "C", "LANG": "C.UTF-8"}, "UTF-8", ASCII),
        ({"TERM": "xterm", "LC_ALL": "", "LANG": "C.UTF-8"}, "UTF-8", UNICODE),
        ({"TERM": "xterm", "GONDOLIER_ASCII": "1"}, "UTF-8", ASCII),
        ({"TERM": "xterm", "GONDOLIER_ASCII": "0"}, "UTF-8", UNICODE),
    ],
)
def test_the_symbol_set_depends_on_the_terminal(environ: dict[str, str], encoding: str, expected: object) -> None:
    assert glyphs_for(environ, encoding) is expected


def test_every_state_has_a_distinct_symbol_of_one_cell() -> None:
    for glyphs in (UNICODE, ASCII):
        assert len(set(glyphs.states.values())) == 7
        assert {width_of((glyphs.mark(state),)) for state in glyphs.states} == {1}


def test_text_is_folded_to_ascii_without_control_characters() -> None:
    assert ASCII.fold("3 → 3 – “done” ß") == '3 -> 3 - "done" ?'
    assert UNICODE.fold("a\x1b[31mb\x07c") == "ab c"


@pytest.mark.parametrize(
    ("seconds", "content"), [(-3, "0 s"), (59, "59 s"), (190, "3 min"), (7300, "2 h"), (2e5, "2 d")]
)
def test_ages_use_their_largest_unit(seconds: float, content: str) -> None:
    assert age(seconds) == content


# Keys


def test_offers_come_from_the_registry_with_their_refusals() -> None:
    full = lab(workers=5)
    line = line_named("alpha", Branch(full, live=True))
    offer = find_offer(offers(line), "scale-workers-up")
    assert offer is not None
    assert offer.refusal == "workers: maximum of 5 reached – raise `workers.max`"
    assert find_offer(offers(line), "scale-pod-up") is None
    assert offers(None) == []


@pytest.mark.parametrize(
    ("permission", "refused"),
    [
        (Permission(("*",), "view"), {"scale-workers-up", "cancel", "plan", "deploy", "edit-environment"}),
        (Permission(("lab",), "operate"), {"plan", "deploy", "edit-environment"}),
        (Permission(("lab/alpha",), "operate"), {"cancel", "plan", "deploy", "edit-environment"}),
        (Permission(("lab",), "change", ("plan",)), {"scale-workers-up", "cancel", "deploy"}),
        (Permission(("l*",), "change"), set()),
    ],
)
def test_offers_on_a_server_follow_the_users_roles(permission: Permission, refused: set[str]) -> None:
    allowed = Permissions(identity=Identity("erin", "token", False, (permission,), 0.0))
    asked = {"scale-workers-up", "cancel", "plan", "deploy", "edit-environment", "document"}

    def lacking(server: str) -> set[str]:
        offered = offers(line_named("alpha", Branch(replace(lab(), server=server), live=True)), allowed)
        assert asked <= {offer.action.id for offer in offered}
        return asked & {offer.action.id for offer in offered if (offer.refusal or "").startswith("it needs")}

    assert lacking("https://ops.example.org") == refused
    assert lacking("") == set(), "the home's own environments have no roles"


@pytest.mark.parametrize("name", ["lab", "alpha", "workers", "gateways", "web"])
def test_displayed_command_lines_exist(name: str) -> None:
    for offer in offers(line_named(name)):
        arguments = offer.command.split() if not offer.is_live else []
        assert not arguments or (arguments[0] == "gondolier" and arguments[1] in command_line.commands), offer.command


def test_unavailable_actions_are_not_on_the_key_line() -> None:
    hints = key_hints(offers(line_named("alpha", Branch(lab(workers=5), live=True))))
    content = "".join(plain(hint_spans(hint)) for hint in key_rows(hints, 260)[0])
    assert "Add a worker" not in content
    assert " - Remove a worker " in content


def test_a_narrow_key_line_keeps_help_and_quit() -> None:
    hints = key_hints(offers(line_named("alpha", Branch(lab(workers=5), live=True))))
    visible_hints = key_rows(hints, 60)[0]
    assert sum(hint.width for hint in visible_hints) <= 60
    assert [hint.key for hint in visible_hints[-2:]] == ["?", "q"]


@pytest.mark.parametrize("name", ["lab", "alpha", "kube-2"])
def test_while_something_runs_the_key_that_cancels_it_comes_first(name: str) -> None:
    widget_keys = (("m", "Machines or report"), ("n", "Next failure"), ("f", "Failures only"), ("r", "Run again"))
    for status, first in (("deploying", "K"), ("ready", "m")):
        hints = key_hints(offers(line_named(name, Branch(lab(status), live=True))), widget_keys)
        visible_hints = [hint.key for hint in key_rows(hints, 80)[0]]
        assert visible_hints[0] == first
        assert visible_hints.count("K") == (status == "deploying")


def test_a_machines_own_keys_precede_those_of_its_group() -> None:
    visible_hints = key_rows(key_hints(offers(line_named("kube-2"))), 80)[0]
    assert [hint.key for hint in visible_hints][:4] == ["W", "l", "s", "d"]


def test_a_cordoned_machine_is_labelled_and_counted() -> None:
    status = lab()
    cluster = status.components[0]
    nodes = tuple(replace(node, note="cordoned") if node.name == "kube-2" else node for node in cluster.nodes)
    branch = Branch(replace(status, components=(replace(cluster, nodes=nodes), *status.components[1:])), live=True)
    assert (line_named("kube-2", branch).note, line_named("kube-2", branch).state) == ("cordoned", "degraded")
    assert "1 cordoned" in line_named("workers", branch).note


def test_describe_subjects_lists_the_lines_for_an_action() -> None:
    assert describe_subjects([action for action in KEYED_ACTIONS if action.key == "+"]) == (
        "select a cluster, its workers, one of its pools, its gateways, a declared workload, a Docker host, "
        "an application on a Docker host or an object with replicas"
    )


# Overview and endpoints


def test_an_empty_console_explains_how_to_start() -> None:
    assert "`:new`" in text(start_lines(True, 80))
    assert "gondolier init" in text(start_lines(True, 80))
    assert "gondolier init" not in text(start_lines(False, 80))


def test_a_cluster_lists_its_pods_endpoints_with_the_widest_scope_first() -> None:
    endpoints = endpoints_of(line_named("alpha"), ENDPOINTS)
    assert [(endpoint.component, endpoint.scope) for endpoint in endpoints] == [
        ("queue", "cloud"),
        ("queue", "internal"),
        ("web", "public"),
        ("web", "cloud"),
        ("web", "internal"),
    ]
    assert {endpoint.component for endpoint in endpoints_of(line_named("web"), ENDPOINTS)} == {"web"}


# Report, plan and logs


def test_a_report_line_wraps_below_its_text() -> None:
    rows = report_lines(ReportLine(1, NOON, "kube-5", "error", "etcd: " + "word " * 30 + "\nsecond"), 60, UNICODE)
    assert "✖ kube-5" in plain(rows[0])
    assert "error: etcd:" in plain(rows[0])
    assert plain(rows[1]).startswith(" " * 12)
    assert plain(rows[-1]).strip() == "second"
    assert max(width_of(row) for row in rows) <= 60


def test_a_long_value_of_a_description_stays_out_of_the_labels() -> None:
    lines = reader_lines("Annotations:   one two three four five six", "describe", 40, UNICODE)
    assert plain(lines[1]) == " " * 17 + "six"
