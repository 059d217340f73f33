"""Plans, runs, their history and the destruction of environments in the console."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.home.runs import Preview
from core.api.status import ReportLine
from core.engine.events import EventsMissed, RunCancelled, RunPaused, RunResumed, StepRetried
from core.support.errors import Refusal, Unreachable
from tests.tui.actions.test_live_acting import back, form
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import EVENTS, NOON, PREVIEW, RECORD, RUN, finished, lab, told
from tests.tui.objects.test_objects import command
from tui.actions.drafts import deploy_from_plan
from tui.app import GondolierApp
from tui.dialogs.text import TextScreen
from tui.documents.conflict_screen import ConflictScreen
from tui.runs.deployment_tab import DeploymentTab
from tui.runs.live_runs_screen import LiveRunsScreen
from tui.runs.matrix import columns_with, matrix_header, matrix_line
from tui.runs.matrix_lines import MatrixLines
from tui.runs.plan import plan_heading, plan_rows
from tui.runs.plan_screen import PlanScreen
from tui.runs.report import newest, report_lines, run_heading
from tui.runs.run_screen import RunScreen
from tui.runs.run_view import RunView, step_text
from tui.runs.runs_screen import RunsScreen
from tui.widgets.background_work import start_worker
from tui.widgets.glyphs import UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.text import Link, plain, width_of


def tab(driven: Driven) -> DeploymentTab:
    content = driven.main.pane.content
    assert isinstance(content, DeploymentTab)
    return content


async def screen_text(driven: Driven, wanted: type, name: str, words: str) -> str:
    """Wait until a view contains this text and return all of its text."""
    await driven.until(lambda: isinstance(driven.app.screen, wanted))
    view = driven.app.screen.query_one(name, LineView)
    await driven.until(lambda: words in text_of(view))
    return text_of(view)


# Plans


async def test_a_plan_shows_steps_voters_and_risks_and_can_be_deployed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("P")
        words = await screen_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        assert "▲ 1 step could not be looked at" in words
        assert "etcd of alpha: voters 3 → 5, tolerates the loss of 1 → 2   joining kube-5" in words
        assert "line 11" not in words
        await driven.press("a")
        assert "content hidden" in await screen_text(driven, PlanScreen, "#plan", "line 11")
        await driven.press("D")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "lab")])
        await driven.until(lambda: driven.main.pane.tab == "deployment")


async def test_the_run_is_shown_although_another_environment_was_selected(console: Open, fake: FakeBackend) -> None:
    fake.documents.states["shop-prod"] = fake.documents.states["lab"]
    async with console() as driven:

        async def deploy_shop() -> None:
            await deploy_from_plan(driven.main, "shop-prod")

        start_worker(driven.main, deploy_shop, "test")
        await screen_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        await driven.press("D")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "shop-prod")])
        await driven.until(lambda: driven.stands_on(("shop-prod",)) and driven.main.pane.tab == "deployment")


async def test_enter_expands_a_step_of_the_plan(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("P")
        words = await screen_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        row = next(number for number, line in enumerate(words.splitlines()) if "etcd on kube-5" in line)
        await driven.press(*["down"] * row, "enter")
        await screen_text(driven, PlanScreen, "#plan", "line 11")
        await driven.press("escape")
        await back(driven)
        assert not fake.called("deploy")


async def test_a_failed_plan_shows_the_reason(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["preview"] = Unreachable("SSH was refused", where="kube-1")
    async with console() as driven:
        await driven.press("P")
        await screen_text(driven, PlanScreen, "#plan", "kube-1: SSH was refused")
        await driven.press("D")
        await back(driven)
        assert not fake.called("deploy")


@pytest.mark.parametrize("key", ["P", "D"])
async def test_a_stale_draft_must_be_resolved_before_deployment(console: Open, fake: FakeBackend, key: str) -> None:
    fake.documents.draft("mine\n", base=1, version=2)
    async with console() as driven:
        await driven.press(key)
        words = await screen_text(driven, ConflictScreen, "#sides", "is based on version")
        assert "+mine" in words
        assert "Changes deployed since" in words
        await driven.press("escape")
        await back(driven)
        assert not fake.called("deploy")


# Runs


async def test_a_run_is_followed_with_matrix_progress_and_report(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("7")
        await driven.until(lambda: "17 of 39 steps" in driven.content)
        words = driven.content
        assert "Deployment 7 of lab   scale-workers-up   ◐ running   0:00:21 of about" in words
        assert "● kube-1" in words
        assert "◐ kube-5" in words
        assert "warning: calico-node not ready" in words
        fake.runs.coming.put_nowait(finished("kube-5", "etcd", "failed", "no space on /var"))
        await driven.until(lambda: "✖ kube-5: etcd of kube-5: no space on /var" in driven.content)
        failed = replace(RUN, state="failed", ended=NOON)
        fake.runs.deployed = [failed, replace(failed, number=8, state="succeeded")]
        fake.runs.coming.put_nowait(None)
        await driven.until(lambda: "✖ failed" in driven.content)
        assert "Deployment 7" in driven.content
        assert "press r to run again" in driven.content


async def test_the_details_of_a_step_open_from_the_matrix(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("7")
        await driven.until(lambda: "17 of 39 steps" in driven.content)
        await driven.press("tab", "m", "down", "down", "enter")
        words = await screen_text(driven, TextScreen, "#text", "join etcd")
        assert "usually 8 s" in words
        assert "81 % of the leader's log" in words
        await driven.press("escape")
        await back(driven)


def matrix(driven: Driven) -> tuple[str, str]:
    """The column titles of the matrix, and its lines."""
    return text_of(driven.main.query_one("#run-head", LineView)), text_of(driven.main.query_one(MatrixLines))


async def test_the_titles_follow_the_cursor_through_the_phases(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("7", "tab", "m")
        await driven.until(lambda: "[" in matrix(driven)[1])
        assert "conditions" not in matrix(driven)[0]
        await driven.press(*["right"] * 28)
        await driven.until(lambda: "published" in matrix(driven)[0])
        assert "pki" not in matrix(driven)[0]
        assert driven.main.query_one("#run-head").size.height == 2
        await driven.press(*["left"] * 28)
        await driven.until(lambda: "pki" in matrix(driven)[0])


async def test_a_failed_step_is_visible_and_under_the_cursor(console: Open, fake: FakeBackend) -> None:
    fake.runs.happened.append(finished("web", "endpoints", "failed", "no gateway"))
    async with console() as driven:
        await driven.press("7")
        await driven.until(lambda: "✖" in matrix(driven)[1].splitlines()[-1][18:])
        assert "endpoints" in matrix(driven)[0]
        await driven.press("tab", "m", "enter")
        await screen_text(driven, TextScreen, "#text", "no gateway")


async def test_failures_are_filtered_and_the_failed_step_is_opened(console: Open, fake: FakeBackend) -> None:
    fake.runs.deployed = [replace(RUN, state="failed", ended=NOON)]
    async with console() as driven:
        await driven.press("7", "tab")
        await driven.until(lambda: "✖ failed" in driven.content)
        await driven.press("n")
        words = await screen_text(driven, TextScreen, "#text", "no space on /var")
        assert "Attempts:   3" in words
        await driven.press("escape", "f")
        await driven.until(lambda: tab(driven).run_pane.report.line_count == 1)


async def test_next_failure_without_failures_is_reported(console: Open) -> None:
    async with console() as driven:
        await driven.press("7", "tab")
        await driven.until(lambda: "running" in driven.content)
        await driven.press("n")
        await driven.until(lambda: driven.notice == "no step of this run has failed")


async def test_a_run_is_repeated_from_its_tab(console: Open, fake: FakeBackend) -> None:
    fake.runs.deployed = [replace(RUN, state="failed", ended=NOON)]
    async with console() as driven:
        await driven.press("7", "tab")
        await driven.until(lambda: "✖ failed" in driven.content)
        await driven.press("r")
        assert "gondolier deploy lab" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: bool(fake.called("deploy")))


async def test_a_run_started_by_another_user_is_followed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("7")
        fake.runs.coming.put_nowait(None)
        await driven.until(lambda: len(fake.called("deployments")) == 2)
        fake.queue("lab").put_nowait(lab("deploying"))
        await driven.until(lambda: len(fake.runs.called("events")) == 2)


async def test_a_run_that_finished_while_the_tab_was_hidden_is_shown(console: Open, fake: FakeBackend) -> None:
    fake.runs.deployed = [replace(RUN, state="failed", ended=NOON)]
    async with console() as driven:
        await driven.press("7")
        await driven.until(lambda: "Deployment 7" in driven.content)
        await driven.press("1")
        fake.runs.deployed = [*fake.runs.deployed, replace(RUN, number=8, state="succeeded", ended=NOON + 9)]
        await driven.press("7")
        await driven.until(lambda: "Deployment 8" in driven.content)
        fake.runs.deployed = [*fake.runs.deployed, replace(RUN, number=9, state="succeeded", ended=NOON + 9)]
        fake.queue("lab").put_nowait(replace(lab(), taken=NOON + 10))
        await driven.until(lambda: "Deployment 9" in driven.content)


async def test_lost_events_are_replaced_by_the_record(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("7")
        fake.runs.coming.put_nowait(EventsMissed(time=NOON, count=3))
        fake.runs.coming.put_nowait(None)
        await driven.until(lambda: fake.runs.called("record") == [("record", "lab", 7)])


async def test_an_unreadable_run_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["events"] = Unreachable("the run's socket is gone")
    async with console() as driven:
        await driven.press("7")
        await driven.until(lambda: driven.notice == "cannot read the run of lab: the run's socket is gone")


async def test_former_runs_show_report_document_and_changes(console: Open, fake: FakeBackend) -> None:
    fake.runs.deployed = [
        replace(RUN, state="failed", ended=NOON),
        replace(RUN, number=6, state="succeeded", ended=NOON - 99),
    ]
    fake.runs.records[6] = replace(RECORD, number=6, document="environment: lab\nworkers: 2\n")
    async with console() as driven:
        await driven.press("h")
        await driven.until(lambda: isinstance(driven.app.screen, RunsScreen))
        lines = driven.app.screen.query_one("TableLines", LineView)
        await driven.until(lambda: "scale-workers-up" in text_of(lines))
        await driven.press("x")
        words = await screen_text(driven, TextScreen, "#text", "+workers: 3")
        assert "-workers: 2" in words
        await driven.press("escape", "y")
        await screen_text(driven, TextScreen, "#text", "workers: 3")
        await driven.press("escape", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, RunScreen))
        await screen_text(driven, RunScreen, "#report-lines", "no space on /var")
        await driven.press("escape", "escape")
        await back(driven)


async def test_the_reports_of_all_runs_about_a_component_are_shown(console: Open, fake: FakeBackend) -> None:
    fake.runs.records[7] = replace(RECORD, lines=(replace(RECORD.lines[0], component="alpha"),))
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("h")
        await screen_text(driven, TextScreen, "#text", "2026-09-23 10:39:48  error    no space on /var")
        assert fake.runs.called("component_lines") == [("component_lines", "lab", "alpha")]


# Destroying and abandoning


async def test_destroying_lists_the_affected_machines_and_requires_the_name(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("delete")
        words = await form(driven)
        assert "▸ esc Cancel" in words
        assert "environment lab has 5 machines: kube-1" in words
        await driven.press("tab", "tab", *"la", "enter")
        about = driven.app.screen.query_one("#about", LineView)
        await driven.until(lambda: "type lab to confirm" in text_of(about))
        await driven.press("b", "enter")
        await driven.until(lambda: fake.runs.called("destroy") == [("destroy", "lab")])
        await driven.until(lambda: driven.main.pane.tab == "deployment")


async def test_an_environment_cannot_be_destroyed_from_one_of_its_parts(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "control-plane")
        await driven.press("delete")
        await driven.until(lambda: "is not available here" in driven.notice)


async def test_abandoning_is_explained_and_requires_the_name(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("ctrl+p")
        await driven.press(*"abandon")
        screen = driven.app.screen
        await driven.until(lambda: bool(screen.query_one("CommandList").option_count))  # type: ignore[attr-defined]
        await driven.press("enter")
        words = await form(driven)
        assert "Abandoning destroys nothing" in words
        await driven.press("tab", "tab", *"lab", "enter")
        await driven.until(lambda: driven.notice == "environment lab is forgotten")


async def test_a_refused_destruction_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["destroy"] = Refusal("another run is going on", where="lab")
    async with console() as driven:
        await driven.press("delete")
        await form(driven)
        await driven.press("tab", "tab", *"lab", "enter")
        await driven.until(lambda: driven.notice == "Destroy: lab: another run is going on")


async def test_the_end_of_a_destruction_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deleting")
    async with console() as driven:
        await driven.until(lambda: driven.stands_on(("lab",)))
        del fake.statuses["lab"]
        await driven.press("f5")
        await driven.until(lambda: driven.notice == "lab was destroyed; press J for the journal")
        assert driven.stands_on(("shop-prod",))


# Without an app


def test_a_plan_shows_its_size_and_estimate() -> None:
    words = plain(plan_heading("lab", PREVIEW, UNICODE))
    assert "3 steps on 2 targets   about 0:00:14   nothing has been changed yet" in words
    assert "SIMULATED" in words
    assert "no estimate: " in plain(plan_heading("lab", replace(PREVIEW, seconds=None), UNICODE))
    nothing = plan_rows(Preview("lab", ()), "", frozenset(), 80, UNICODE)
    assert "nothing to do" in plain(nothing[0].line)


def test_a_plan_shows_diffs_and_problems_of_its_steps() -> None:
    rows = plan_rows(PREVIEW, "", frozenset({"alpha/kube-5/etcd"}), 80, UNICODE)
    tones = {plain(row.line).strip(): row.line[-1].tone for row in rows if row.line}
    assert tones["+10.7.0.15"] == "good"
    assert tones["· SSH was refused"] == "warn"
    assert max(width_of(row.line) for row in rows) <= 80


def test_a_run_counts_finished_steps_and_estimates_the_remaining_time() -> None:
    run = RunView(RUN)
    lines = run.apply(EVENTS)
    assert [line.id for line in lines] == [1, 2, 3]
    assert (run.done, len(run.steps), run.targets[:3], run.phases[0]) == (17, 39, ["alpha", "kube-1", "kube-5"], "pki")
    assert run.remaining(NOON - 8) == 8.0 - 4 + 3 * 8.0
    run.apply([StepRetried(time=NOON, step="alpha/kube-5/etcd", attempt=1, wait=2, error="busy")])
    run.apply([RunPaused(time=NOON, reason="asked")])
    assert "paused" in plain(run_heading("lab", run, 120, NOON, UNICODE)[0])
    run.apply([RunResumed(time=NOON, reason="asked")])
    assert "running" in plain(run_heading("lab", run, 120, NOON, UNICODE)[0])
    run.apply([RunCancelled(time=NOON, reason="asked", grace=30)])
    words = step_text(run.steps["alpha/kube-5/etcd"], run.lines)
    assert "attempt 1 failed: busy" in words
    assert "Outcome:    retrying" in words
    assert "cancelling" in plain(run_heading("lab", run, 120, NOON, UNICODE)[0])


def test_an_unplanned_step_is_shown() -> None:
    run = RunView(RUN)
    run.apply([finished("kube-9", "ready"), told(1, 0, "hello")])
    assert run.steps["alpha/kube-9/ready"].state == "ready"


def test_a_recorded_step_lists_its_changes_with_line_counts() -> None:
    created = replace(RECORD.steps[0], changes="~ update file /etc/hosts  (+2 −1 lines)")
    run = RunView.recorded(RUN, replace(RECORD, steps=(created, RECORD.steps[1])))
    words = step_text(run.steps["alpha/kube-5/create"], [])
    assert "Changes:\n  ~ update file /etc/hosts  (+2 −1 lines)\n  the changed lines are only shown during" in words
    older = step_text(run.steps["alpha/kube-5/etcd"], [])
    assert "Changes:\n  the changed lines are only shown during" in older, "a run of before this was kept"


def test_skipped_steps_do_not_count_as_progress() -> None:
    steps = (RECORD.steps[0], replace(RECORD.steps[1], outcome="skipped"))
    run = RunView.recorded(replace(RUN, state="cancelled", ended=NOON), replace(RECORD, steps=steps))
    assert "1 of 2 steps" in "\n".join(plain(line) for line in run_heading("lab", run, 120, NOON, UNICODE))


@pytest.mark.parametrize("phase", ["pki", "etcd", "conditions"])
@pytest.mark.parametrize("width", [30, 60, 120])
def test_the_matrix_fits_and_titles_are_aligned_with_their_columns(width: int, phase: str) -> None:
    run = RunView(RUN)
    run.apply(EVENTS)
    columns, left = columns_with(run, run.phases.index(phase), width)
    assert phase in columns.phases
    assert columns.phases[0] == run.phases[left]
    head = [plain(line) for line in matrix_header(columns, phase, UNICODE)]
    line = matrix_line(run, "kube-5", columns, phase, UNICODE)
    assert max(map(len, [*head, plain(line)])) <= width
    assert plain(line)[18:].startswith("[") == (phase == columns.phases[0])
    for at, name in enumerate(columns.phases):
        place = 18 + at * (columns.width + 2)
        assert head[at % len(head)][place:].startswith(name[:2])
        assert (plain(line)[place:].startswith("[◐]")) == (name == phase == "etcd")
    assert head[0].rstrip().endswith("…") == columns.more
    assert head[0].lstrip().startswith("…") == (left > 0)


def test_the_heading_shows_the_state_of_a_run() -> None:
    assert newest([replace(RUN, number=3), RUN, replace(RUN, number=5)]) is RUN
    failed = RunView.recorded(replace(RUN, state="failed", ended=NOON + 3600), RECORD)
    words = "\n".join(plain(line) for line in run_heading("lab", failed, 120, NOON + 9999, UNICODE))
    assert "✖ failed   1:00:21" in words
    assert "2 of 2 steps" in words
    assert "✖ kube-5: alpha/kube-5/etcd: no space on /var" in words
    assert "press D to deploy" in plain(run_heading("lab", None, 120, NOON, UNICODE)[0])


def test_a_report_line_names_its_machine_only_once() -> None:
    line = ReportLine(1, NOON, "alpha", "info", "kube-4: installed conntrack", "kube-4")
    assert plain(report_lines(line, 100, UNICODE)[0])[10:].split() == ["kube-4", "installed", "conntrack"]


def test_an_address_in_a_report_is_a_link_unless_it_is_wrapped() -> None:
    line = ReportLine(1, NOON, "web", "info", "site http://203.0.113.20:80 (public), db 10.7.0.21:5432/TCP (cloud)")
    links = [[span.text for span in one if isinstance(span, Link)] for one in report_lines(line, 100, UNICODE)]
    assert links[0] == ["http://203.0.113.20:80"]
    assert plain(report_lines(line, 200, UNICODE)[0]).endswith(line.text)
    assert not any(isinstance(span, Link) for one in report_lines(line, 41, UNICODE) for span in one)


async def test_the_addresses_of_a_report_open_in_a_browser(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened: list[str] = []
    monkeypatch.setattr(GondolierApp, "open_url", lambda app, url, new_tab=True: opened.append(url))
    async with console() as driven:
        await driven.press("7", "tab")
        await driven.until(lambda: "17 of 39" in driven.content)
        await driven.press("o")
        await driven.until(lambda: driven.notice == "the report contains no web address")
        fake.runs.coming.put_nowait(told(4, 1, "site http://10.7.0.21:80 (cloud)"))
        report = tab(driven).run_pane.report
        await driven.until(lambda: "10.7.0.21" in text_of(report))
        await driven.press("o")
        await driven.until(lambda: opened == ["http://10.7.0.21:80"])
        rows = text_of(report).splitlines()
        await driven.pilot.click(report, offset=(rows[-1].index("http") + 2, len(rows) - 1))
        await driven.until(lambda: len(opened) == 2)
        fake.runs.coming.put_nowait(told(5, 1, "site http://203.0.113.20:80 (public)"))
        await driven.until(lambda: "203.0.113.20" in text_of(report))
        await driven.press("o", "enter")
        await driven.until(lambda: opened[2:] == ["http://203.0.113.20:80"])


async def test_the_runs_of_all_environments_are_listed_cancelled_and_opened(console: Open, fake: FakeBackend) -> None:
    for name in ("lab", "shop-prod"):
        fake.statuses[name] = replace(fake.statuses[name], status="deploying")
    async with console() as driven:
        await command(driven, "runs")
        await driven.until(lambda: isinstance(driven.app.screen, LiveRunsScreen))
        screen = driven.app.screen
        words = await screen_text(driven, LiveRunsScreen, "TableLines", "17 of 39")
        assert "scale-workers-up" in words
        await driven.until(lambda: text_of(screen.query_one("TableLines", LineView)).count("17 of 39") == 2)
        await driven.press("K")
        assert "The run finishes" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: fake.called("cancel") == [("cancel", "lab")])
        fake.runs.coming.put_nowait(RunCancelled(time=NOON, reason="cancelled by ada", grace=10))
        await driven.until(lambda: "cancelling" in text_of(screen.query_one("TableLines", LineView)))
        await driven.press("H")
        await driven.until(lambda: fake.called("pause") == [("pause", "lab")])
        driven.app.shared.permissions = replace(driven.app.shared.permissions, read_only=frozenset({"lab"}))
        await driven.press("K")
        await driven.until(lambda: "is read-only" in text_of(screen.query_one("NoticeLine", LineView)))
        fake.runs.deployed = [replace(RUN, state="failed", ended=NOON)]
        fake.runs.coming.put_nowait(None)
        fake.runs.coming.put_nowait(None)
        await driven.until(lambda: text_of(screen.query_one("TableLines", LineView)).count("failed") == 2)
        await driven.press("escape", "down", "enter")
        await back(driven)
        assert driven.selected == ("shop-prod",)
        assert isinstance(driven.main.pane.content, DeploymentTab)
