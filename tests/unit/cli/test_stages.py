"""The stages on a terminal fit it, keep each warning once, and use the console's symbols."""

from __future__ import annotations

import pytest

from core.api.home.events import Downtime, DowntimeMeasured, RunFinished, RunStarted, StepReported
from core.api.home.reports import Level
from core.cli.stages.lines import MARKS, live_lines
from core.cli.stages.printer import TerminalPrinter
from core.progress.run_view import RunView
from tests.tui.fakes.data import EVENTS, NOON, RUN
from tui.widgets.glyphs import UNICODE

LINES: list[tuple[Level, str]] = [
    ("info", "created directory /etc/etcd"),
    ("warning", "reach kube-1: refused; retrying in 0.5 s"),
    ("warning", "kube-1: etcd on kube-1: skipped: it needs SSH"),
    ("warning", "the pull failed: [red]no such image"),
    ("warning", "the pull failed: [red]no such image"),
]


def print_run(*, verbose: bool) -> None:
    printer = TerminalPrinter(verbose=verbose)
    printer.event(RunStarted(time=0, environment="lab", deployment=1, action="deploy", owner="me", host="", pid=1))
    for level, text in LINES:
        printer.event(StepReported(time=1, number=1, component="alpha", target="kube-1", level=level, text=text))
    printer.event(RunFinished(time=61, deployment=1, state="succeeded", counts={}))


def test_only_what_the_stages_do_not_tell_is_kept(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_ASCII", "1")
    print_run(verbose=False)
    kept = capsys.readouterr().out.strip().splitlines()
    assert kept == ["! warning: kube-1: the pull failed: [red]no such image", "deploy lab  succeeded  0:01:01"]


def test_verbose_keeps_every_line(capsys: pytest.CaptureFixture[str]) -> None:
    print_run(verbose=True)
    assert capsys.readouterr().out.count("  kube-1  ") == len(LINES)


@pytest.mark.parametrize("height", [8, 12, 22, 60])
def test_a_low_terminal_still_says_what_is_waited_for(height: int) -> None:
    run = RunView(RUN)
    run.apply(EVENTS)
    lines = ["".join(text for text, _ in line) for line in live_lines("lab", run, NOON, height)]
    assert len(lines) <= height
    assert any(line.startswith(f"◐ {run.awaited(NOON)[0].subject}  ") for line in lines), lines


@pytest.mark.parametrize("height", [12, 22, 60])
def test_the_worst_cost_is_shown_beside_what_is_waited_for(height: int) -> None:
    downtimes = tuple(Downtime(f"app{failed}", "", 100, failed) for failed in range(100))
    run = RunView(RUN)
    run.apply([*EVENTS, DowntimeMeasured(time=NOON, downtimes=downtimes)])
    lines = ["".join(text for text, _ in line) for line in live_lines("lab", run, NOON, height)]
    assert "▲ app99: 99 of 100 requests failed" in lines
    assert any(line.startswith(f"◐ {run.awaited(NOON)[0].subject}  ") for line in lines), lines


def test_a_state_has_the_symbol_that_it_has_in_the_console() -> None:
    assert all(symbol == UNICODE.states[state] for state, (symbol, _) in MARKS.items())
