"""The stages of runs, and what follows them, without an app."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.home.runs import RunRecord, StepRecord
from core.api.status import EndpointStatus, ReportLine
from core.engine.downtime import Downtime
from core.engine.events import ApplyStarted, DowntimeMeasured, RunPaused, StageStarted, StepRetried, StepStarted
from core.model.phases import Phase
from core.progress.run_view import RunView
from core.progress.stages import OTHER, STAGES
from tests.tui.fakes.data import EVENTS, NOON, RECORD, RUN, STEPS, finished, told
from tui.runs.report import run_heading
from tui.runs.stage_rows import stage_rows
from tui.runs.summary import Surroundings, summary_rows
from tui.widgets.glyphs import UNICODE
from tui.widgets.text import plain

PANE_WIDTH = 75
"""What the pane leaves of 80 columns."""

LATEST = Surroundings("lab", latest=True)


def record(*steps: str, state: str = "succeeded", action: str = "deploy") -> RunView:
    """A stored run of steps that are written "ID TARGET PHASE"."""
    fields = (step.split() for step in steps)
    records = tuple(
        StepRecord(name, name.partition("/")[0], target, phase, "done", NOON, 2.0, 1, "", "", NOON + 2)
        for name, target, phase in fields
    )
    return RunView.recorded(replace(RUN, action=action, state=state, ended=NOON), RunRecord(7, "", records, ()))


def live() -> RunView:
    run = RunView(RUN)
    run.apply(EVENTS)
    return run


def stages(run: RunView, *opened: str) -> list[str]:
    return [" ".join(plain(row.line).split()) for row in stage_rows(run, opened, NOON, UNICODE)]


def summary(run: RunView, around: Surroundings = LATEST, now: float = NOON) -> list[str]:
    rows = summary_rows(run, around, PANE_WIDTH, now, UNICODE)
    return [" ".join(plain(row.line).split()) for row in rows if row.line]


def test_the_costs_are_shown_while_a_run_waits_and_from_its_record() -> None:
    downtimes = (Downtime("web", "web", 214, 0), Downtime("db", "db", 43, 9, 9.0, during="kube-2 drained"))
    shown = [
        "Visitors",
        "▲ db: away 9 s, while kube-2 drained (9 of 43 requests failed)",
        "● web: 0 of 214 requests failed",
    ]
    run = RunView(RUN)
    run.apply([DowntimeMeasured(time=NOON, downtimes=downtimes, awaited=("db",))])
    rows = summary(run)
    assert [set(rows.pop(number)) for number in (4, 2)] == [{"■"}, {"▲"}]
    assert rows == [*shown, "Waiting for", "an answer from db"]
    ended = replace(RUN, state="succeeded", ended=NOON)
    assert summary(RunView.recorded(ended, RunRecord(7, "", (), (), downtimes)))[:3] == shown


def test_a_phase_of_several_components_is_in_the_stage_of_each() -> None:
    run = record(
        "alpha/pki alpha pki",
        "alpha/kube-2/ready kube-2 ready",
        "alpha/kube-2/network kube-2 network",
        "alpha/addresses alpha addresses",
        "alpha/pods/removed alpha remove",
        "web/ready web ready",
        "web/addresses web addresses",
        "box/network vm network",
        "box/page/ready vm ready",
        "box/vm/ready vm ready",
        "old/remove old remove",
    )
    assert {stage: [step.subject for step in steps] for stage, steps in run.stages.items()} == {
        "machines": ["alpha"],
        "network": ["kube-2"],
        "nodes": ["kube-2"],
        "gateways": ["alpha"],
        "Docker": ["vm"],
        "applications": ["alpha", "web", "web", "box/page", "vm"],
        "removal": ["old"],
    }


def test_a_step_of_a_later_version_is_shown_by_its_phase() -> None:
    assert stages(record("alpha/gpu alpha gpu"), OTHER) == [
        "▾ ● other steps 1 of 1 step 0:00:02",
        "● alpha gpu 0:00:02",
    ]


def test_every_stage_and_step_is_whole_at_80_columns() -> None:
    run = record(*(f"alpha/gateway-10/{phase.key} gateway-10 {phase}" for phase in Phase))
    for step in run.steps.values():
        step.outcome = "interrupted"
    lines = [plain(row.line) for row in stage_rows(run, STAGES, NOON, UNICODE)]
    assert max(map(len, lines)) <= PANE_WIDTH
    assert not any("…" in line for line in lines)


def test_a_stage_shows_its_state_progress_time_and_machines() -> None:
    assert stages(live(), "etcd")[1:7] == [
        "▾ ◐ etcd 1 of 3 steps 0:00:12 kube-5",
        "○ alpha access control",
        "● kube-1 membership and settings unchanged",
        "◐ kube-5 membership and settings 0:00:12",
        "▸ ○ control plane 1 of 5 steps",
        "▸ ○ network 1 of 5 steps",
    ]


def test_the_stages_after_a_failure_say_that_they_did_not_start() -> None:
    run = live()
    run.apply([finished("kube-5", "etcd", "failed", "no space"), finished("alpha", "etcd-access", "skipped")])
    run.apply([finished("gateway-1", "gateway", "skipped")])
    run.end(replace(RUN, state="failed", ended=NOON))
    assert {"▸ ✖ etcd 1 of 3 steps 0:00:07 1 failed, 1 skipped", "▸ · gateways 0 of 1 step not started"} <= set(
        stages(run)
    )


def test_a_step_of_a_killed_run_is_interrupted() -> None:
    run = live()
    run.end(replace(RUN, state="interrupted", ended=NOON))
    assert "▸ ▲ etcd 1 of 3 steps 1 interrupted" in stages(run)
    assert summary(run)[-1] == "r deploy again; finished steps are not repeated"


def test_each_part_of_a_rotation_goes_through_the_stages_again() -> None:
    run = live()
    run.apply([finished("kube-5", "etcd"), StageStarted(time=NOON, stage=2, stages=3, steps=STEPS)])
    assert plain(run_heading("lab", run, PANE_WIDTH, NOON, UNICODE)[1]).endswith("0 of 39 steps, part 2 of 3")
    run.apply(finished(step.target, step.phase, "unchanged") for step in STEPS)
    assert stages(run) == ["▸ ● etcd 3 of 3 steps 0:00:07"], "stages that did nothing are left out"


def test_a_run_that_did_nothing_says_so_instead_of_its_stages() -> None:
    run = RunView(RUN)
    run.apply([StageStarted(time=NOON, stage=1, stages=1, steps=STEPS)])
    run.apply(finished(step.target, step.phase, "unchanged") for step in STEPS)
    assert stages(run) == ["● nothing had to change"]


def test_a_run_says_what_it_waits_for_and_for_how_long() -> None:
    run = live()
    run.apply([told(4, 0, "kube-5: etcd of kube-5: still running after 2 min")])
    run.apply([StepStarted(time=NOON, step="web/services")])
    etcd = ["◐ kube-5 etcd: membership and settings 0:00:12, usually 0:00:08", "81 % of the leader's log"]
    assert summary(run) == ["Waiting for", *etcd]
    run.apply([StepRetried(time=NOON, step="web/services", attempt=0, wait=1, error="no answer")])
    assert summary(run, now=NOON + 60)[3:] == ["◐ web applications: Services 0:01:00, usually 0:00:01", "no answer"]


def test_only_the_oldest_of_many_running_steps_are_listed() -> None:
    run = RunView(RUN)
    run.apply([StageStarted(time=NOON, stage=1, stages=1, steps=STEPS)])
    run.apply(
        ApplyStarted(time=NOON - at, step=step.id, attempt=1, count=1, changes="") for at, step in enumerate(STEPS)
    )
    assert summary(run)[1].startswith("◐ alpha nodes: cluster is healthy 0:00:38")
    assert summary(run)[9:] == ["and 31 more steps"]


def test_a_run_without_a_running_step_says_why() -> None:
    run = RunView(RUN)
    assert summary(run) == ["Waiting for", "the plan"]
    run.apply([StageStarted(time=NOON, stage=1, stages=1, steps=STEPS), RunPaused(time=NOON, reason="asked")])
    assert summary(run) == ["Waiting for", "the run to be resumed"]


def test_the_end_has_the_widest_address_of_each_port_and_what_to_do_next() -> None:
    endpoints = [
        EndpointStatus("db", "postgres", "10.32.0.9", 5432, "internal", "internal", 5432, "TCP"),
        EndpointStatus("web", "site", "10.7.0.21", 80, "cloud", "public", 80, "TCP"),
        EndpointStatus("web", "site", "203.0.113.20", 80, "public", "public", 80, "TCP"),
        EndpointStatus("web", "cache", "127.0.0.1", 6379, "host", "host", 6379, "TCP"),
    ]
    assert summary(record("alpha/pki alpha pki"), replace(LATEST, endpoints=endpoints, keys={"run.browse": "b,B"})) == [
        "Addresses",
        "web/site http://203.0.113.20:80 public",
        "db/postgres 10.32.0.9:5432/TCP internal",
        "Next",
        "b open an address in the browser",
        "gondolier kubectl lab/alpha get pods -A use the cluster",
    ]


@pytest.mark.parametrize(
    ("action", "advice"),
    [
        ("scale-workers-up", "r deploy again; finished steps are not repeated"),
        ("destroy", "gondolier destroy lab continue"),
        ("rotate-encryption-key", "gondolier rotate lab encryption-key continue"),
        ("renew-certificates", "gondolier maintain lab continue"),
        ("reboot", "start reboot again"),
    ],
)
def test_a_failed_run_names_its_cause_and_the_way_to_continue_it(action: str, advice: str) -> None:
    run = RunView.recorded(replace(RUN, action=action, state="failed", ended=NOON), RECORD)
    failure = ["Failed", "✖ kube-5 etcd: membership and settings", "no space on /var"]
    assert summary(run) == [*failure, "Next", "n read the details of the failure", advice]
    assert advice not in summary(run, Surroundings("lab")), "a later run has followed"


def test_a_run_that_failed_before_its_steps_says_why() -> None:
    lines = (
        ReportLine(1, NOON, "", "error", "the quota is used up"),
        ReportLine(2, NOON, "", "error", "deploy failed"),
    )
    run = RunView.recorded(replace(RUN, state="failed", ended=NOON), RunRecord(7, "", (), lines))
    assert summary(run)[:2] == ["Failed", "✖ the quota is used up"]
