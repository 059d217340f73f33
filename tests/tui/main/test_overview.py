"""The overview, the glance and the header: whether a line is well, why not, and which key helps."""

from __future__ import annotations

from dataclasses import replace

import pytest
from textual.binding import Binding

from core.api.home.backups import LastBackup
from core.api.home.versions import ClusterVersions
from core.api.live.contexts import ContextDetails, ContextStatus
from core.api.objects import ClusterRef
from core.api.status import ComponentStatus, ConditionStatus, DataStatus, EnvironmentStatus, NodeStatus
from core.api.tables import LiveRow
from core.api.views import Usage, UsagePoint
from tests.tui.conftest import Open
from tests.tui.driving import Driven, settled, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ENDPOINTS, NOON, alpha, condition, jobs, lab, landscape, shop, web
from tests.tui.fakes.live_data import KINDS, live_row, pod
from tests.tui.main.overviews import WEB, lab_of, overview, seen, without
from tests.tui.scenes import SIZES, sample_backend
from tests.tui.scenes import console as still_console
from tests.tui.snapshots import difference, screen_text
from tui.app import GondolierApp
from tui.main.bindings import MAIN_BINDINGS
from tui.main.header import header_line
from tui.main.pane.environment_overview import environment_overview
from tui.main.pane.hints import DEFAULT_KEYS
from tui.main.pane.overview import Glance
from tui.main.pane.readings import Readings
from tui.main.pane.sheet import glance_lines, sheet_lines
from tui.objects.endpoints import no_endpoints
from tui.objects.live_table import STATE_OF
from tui.state.console_actions import Permissions
from tui.state.context_lines import context_lines
from tui.state.live_targets import unhealthy_target
from tui.state.loads import Load
from tui.state.shared import SharedState
from tui.state.statuses import EnvironmentStatuses
from tui.state.tree import TreeLine, tree_lines
from tui.state.tree_row import measure_tree, tree_row
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.text import plain, width_of

BOX = replace(
    web(), name="box", kind="DockerStandaloneHost", cluster="", workload="", namespace="",
    nodes=(NodeStatus("box", "docker-host", True, "10.7.0.31"),),
)  # fmt: skip
SILENT = ConditionStatus("Ready", "Unknown", "CannotLook", "no route to it")


HEALTHY, BROKEN = lab_of(alpha(), WEB), lab_of(without("gateway-1"), WEB, jobs())


def lines_of(statuses: EnvironmentStatuses) -> dict[str, TreeLine]:
    return {line.key[-1]: line for line in tree_lines(statuses, frozenset(), "", NOON + 60)}


def state_in_table(row: LiveRow) -> str:
    return STATE_OF[KINDS[row.kind.kind].shape.health(row)]


@pytest.mark.parametrize(
    ("cluster", "workload", "expected"),
    [
        (without("gateway-1"), WEB, ("failed", "unreachable")),
        (replace(without("gateway-1"), nodes=alpha().nodes), WEB, ("degraded", "may be unreachable")),
        (replace(without("gateway-1"), conditions=alpha().conditions), WEB, ("ready", "")),
        (without("gateway-1", gateways=2), WEB, ("ready", "")),
        (without("gateway-1"), web(), ("ready", "")),
        (without("kube-2"), web(1), ("failed", "unreachable")),
        (without("kube-2"), web(2), ("ready", "")),
    ],
)
def test_what_nobody_can_reach_is_not_green(
    cluster: ComponentStatus, workload: ComponentStatus, expected: tuple[str, str]
) -> None:
    line = lines_of(seen(lab_of(cluster, workload)))["web"]
    assert (line.shown_state, line.note) == expected


@pytest.mark.parametrize(
    "status",
    ["Running", "Pending", "ContainerCreating", "PodInitializing", "Terminating", "SchedulingGated", "Init:1/2",
     "Init:Error", "CrashLoopBackOff", "ImagePullBackOff", "OOMKilled", "Evicted", "Succeeded", "Unknown"],
)  # fmt: skip
def test_a_pod_has_the_same_state_in_tree_and_table(status: str) -> None:
    instance = replace(web().instances[0], status=status, ready=status == "Running")
    line = lines_of(seen(lab_of(replace(WEB, instances=(instance,)))))[instance.name]
    assert line.state == state_in_table(pod("web", phase=status))


@pytest.mark.parametrize("ready", [0, 1, 2])
def test_a_workload_has_the_same_state_in_tree_and_table(ready: int) -> None:
    row = live_row(
        "Deployment",
        {"metadata": {"name": "web"}, "spec": {"replicas": 2}, "status": {"replicas": 2, "readyReplicas": ready}},
    )
    workload = replace(WEB, ready_replicas=ready, conditions=(condition("Ready", "", status=ready == 2),))
    assert lines_of(seen(lab_of(workload)))["web"].state == state_in_table(row)


@pytest.mark.parametrize(("ready", "note"), [(True, ""), (True, "cordoned"), (False, "")])
def test_a_node_has_the_same_state_in_tree_and_table(ready: bool, note: str) -> None:
    status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
    row = live_row("Node", {"metadata": {"name": "kube-2"}, "spec": {"unschedulable": bool(note)}, "status": status})
    cluster = replace(alpha(), nodes=(NodeStatus("kube-2", "worker", ready, "", note),))
    assert lines_of(seen(lab_of(cluster)))["kube-2"].state == state_in_table(row)


def test_an_unreachable_workload_is_explained_by_its_gateway() -> None:
    lines = lines_of(seen(BROKEN))
    explained = [str(unhealthy_target(lines[name])) for name in ("web", "queue", "workers")]
    assert explained == ["Node gateway-1", "ReplicationController default/queue", "None"]


def test_nothing_on_a_dead_host_is_green() -> None:
    dead = lab_of(replace(BOX, conditions=(SILENT,), instances=(), seen=0.0))
    for history in ([dead], [lab_of(BOX), dead]):
        lines = lines_of(seen(*history))
        assert {line.shown_state for line in lines.values()} == {"stale"}
        assert overview(lines["box"])[1:3] == ["no route to it", "f5 Retry now P Plan a repair"]


def test_what_never_existed_is_being_created_and_not_stale() -> None:
    absent = condition("Ready", "it does not exist", "NotDeployed", False)
    history = [
        lab_of(
            *(replace(part, conditions=(now,), seen=at, instances=()) for part in (alpha(), WEB)), status="deploying"
        )
        for now, at in ((absent, None), (SILENT, 0.0), (SILENT, 0.0))
    ]
    lines = lines_of(seen(*history))
    assert {(lines[name].shown_state, lines[name].note) for name in ("alpha", "web")} == {("working", "being created")}
    assert "◐ Ready not yet" in overview(lines["web"])
    assert lines_of(seen(*history, replace(HEALTHY, status="deploying")))["web"].state == "ready"
    assert lines_of(seen(HEALTHY, history[1]))["web"].note == "stale 1 min"


def test_a_draft_hides_neither_health_nor_faults() -> None:
    for status, note in ((HEALTHY, "ready · draft"), (BROKEN, "failed · draft")):
        line = lines_of(seen(replace(status, status="pending", draft=True)))["lab"]
        assert line.note.endswith(note)
        assert "draft has changes that are not deployed x Show them" in overview(line)


def test_only_keys_that_work_are_named() -> None:
    assert (
        overview(lines_of(seen(BROKEN))["lab"], SharedState(keys={"action.why": "f9", "action.plan": "f10"}))[2]
        == "f9 Why f10 Plan a repair"
    )
    new = lines_of(seen(lab("new")))["lab"]
    assert "P Plan D Deploy" in overview(new)
    assert "P Plan" in overview(new, SharedState(permissions=Permissions(read_only=frozenset({"lab"}))))
    bound = {each.id: each.key for each in (*MAIN_BINDINGS, *GondolierApp.BINDINGS) if isinstance(each, Binding)}
    assert DEFAULT_KEYS.items() <= bound.items()


@pytest.mark.parametrize(
    ("name", "row"),
    [
        ("alpha", "▲ NodesReady gateway-1: Kubelet stopped posting node status."),
        ("alpha", "API https://10.7.0.11:6443"),
        ("control-plane", "etcd voters kube-1, kube-2, kube-3"),
        ("control-plane", "etcd 3 voters, tolerates the loss of 1"),
        ("gateways", "gateways 1 (maximum 2)"),
        ("gateway-1", "✖ gateway-1: not ready"),
        ("kube-2", "etcd voter"),
        ("queue", "✖ queue-7d9c5b-m4rtl CrashLoopBackOff on kube-4, 24 min old, 6 restarts"),
        ("box", "● box: ready 2 of 2 containers ready"),
        ("box", "machine box 10.7.0.31"),
    ],
)
def test_each_line_has_its_own_facts(name: str, row: str) -> None:
    assert row in overview(lines_of(seen(lab_of(*BROKEN.components, BOX)))[name])


async def test_a_docker_host_shows_the_usage_of_its_containers(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab_of(BOX)
    async with console() as driven:
        await driven.select("lab", "box")
        await driven.until(lambda: "25%   64Mi of 256Mi" in driven.content)


async def test_the_glance_follows_the_cursor_whichever_tab_is_open(console: Open) -> None:
    async with console((80, 24)) as driven:
        await driven.press("6", "escape")
        await driven.select("lab", "alpha", "queue")
        glance = driven.main.query_one(Glance)
        await driven.until(lambda: "OOMKilled" in text_of(glance) and "10.7.0.21:5672" in text_of(glance))


def test_upkeep_names_the_data_that_no_backup_has_first() -> None:
    def upkeep(*data: DataStatus) -> list[str]:
        readings = Readings(landscape())
        readings.backup.value = LastBackup(NOON)
        rows = overview(lines_of(seen(lab_of(replace(alpha(), data=data))))["lab"], readings=readings)
        return [row for row in rows if row.lstrip("▲● ").startswith(("last backup", "data"))]

    ledger, saved = DataStatus("claim", "default/ledger"), DataStatus("host-path", "kube-2:/srv", saved=NOON - 7200)
    assert upkeep(ledger)[0].startswith("last backup 1 min ago, without volumes")
    assert upkeep(saved, ledger)[1:3] == [
        "▲ data claim default/ledger: in no backup",
        "● data host path kube-2:/srv: backed up 2 h ago",
    ]
    assert upkeep(saved, *[ledger] * 9)[9].startswith("data 2 more, 1 of them in no backup")


def test_what_is_not_known_is_said_to_be_so() -> None:
    statuses, readings = seen(replace(HEALTHY, trouble="kube-2: SSH refused")), Readings(landscape())
    statuses.mark_stale("lab", "no route", NOON)
    readings.backup.trouble = "the server is too old"
    rows = overview(lines_of(statuses)["lab"], readings=readings)
    assert rows[:3] == ["◌ lab: stale 1 min", "no route", "kube-2: SSH refused"]
    assert "last backup unknown: the server is too old ctrl+p ▸ Back up" in rows
    assert "pods 2 declared" in overview(lines_of(statuses)["web"])


@pytest.mark.parametrize(("status", "text"), [("ready", "no ports"), ("deploy failure", "failed"), ("new", "first")])
def test_missing_endpoints_are_explained(status: str, text: str) -> None:
    assert text in no_endpoints(lines_of(seen(lab(status)))["web"])


@pytest.mark.parametrize("width", [1, 38, 76])
def test_every_line_fits_in_ascii(width: int) -> None:
    statuses, readings, shared = seen(lab_of(*BROKEN.components, BOX)), Readings(landscape()), SharedState(ASCII)
    readings.endpoints.value = ENDPOINTS
    for line in lines_of(statuses).values():
        sheet = environment_overview(line, readings, shared)
        rows = [*sheet_lines(sheet, width, ASCII), *glance_lines(sheet, width, ASCII), tree_row(line, width, ASCII)]
        rows.append(header_line(statuses, line, width, shared))
        assert all(width_of(row) <= width and plain(row).isascii() for row in rows)


@pytest.mark.parametrize("width", [55, 77])
def test_the_notes_of_the_tree_start_in_one_column(width: int) -> None:
    lines = [line for line in lines_of(seen(BROKEN)).values() if line.note]
    notes = measure_tree(lines).notes
    assert len({plain(tree_row(line, width, UNICODE, notes)).rindex(line.note[:9]) for line in lines}) == 1


def test_the_header_counts_each_bad_state_and_marks_simulations() -> None:
    statuses = seen(BROKEN)
    statuses.reload([BROKEN, shop("prod", "deploy failure"), shop("test", "new")])
    statuses.mark_stale("test", "no answer", NOON)
    for name, badge in (("lab", " SIMULATED"), ("prod", "")):
        words = plain(header_line(statuses, lines_of(statuses)[name], 160, SharedState())).split()
        assert " ".join(words).endswith(f"✖ 3 failed ▲ 1 degraded ◌ 1 stale{badge}")


def test_the_header_of_a_context_has_user_version_and_load() -> None:
    shared, prod = SharedState(), ClusterRef.of_context("prod")
    shared.contexts.reload([ContextStatus("prod", prod, user="ada")])
    shared.contexts.connected(prod, ContextDetails("v1.36.4", ()))
    shared.loads[prod] = {"small": Load(1, 1, 2, 2), "large": Load(1, 8, 6, 8)}
    header = header_line(EnvironmentStatuses(), next(context_lines(shared.contexts)), 80, shared)
    assert " ".join(plain(header).split()) == "Gondolier @prod user ada k8s 1.36.4 CPU 25% MEM 90%"
    other = [ClusterRef.of_context("dev")]
    header = header_line(EnvironmentStatuses(), next(context_lines(shared.contexts)), 80, shared, shown=other)
    assert plain(header).split() == ["Gondolier", "@dev"]


def test_a_gateway_that_cannot_be_checked_is_marked_but_no_outage() -> None:
    lines = lines_of(seen(lab_of(replace(without("gateway-1"), nodes=alpha().nodes), WEB)))
    assert lines["gateway-1"].state == "degraded"
    assert "no gateway is known to work" in overview(lines["web"])[1]


@pytest.mark.parametrize(("name", "status"), [("healthy", HEALTHY), ("broken", BROKEN)])
async def test_the_overview_matches_its_snapshots(name: str, status: EnvironmentStatus) -> None:
    fake = sample_backend()
    fake.statuses = {"lab": status}
    fake.live.views["usage"] = Usage(True, nodes={"kube-2": (UsagePoint(NOON, 0.5, 2**31),)})
    fake.backups.last["lab"] = LastBackup(NOON - 7200)
    installed, patched = {"kubernetes": "1.36.4"}, {"kubernetes": "1.36.8"}
    fake.versions.kubernetes = {"1.36": patched}
    fake.versions.clusters = [ClusterVersions("lab", "alpha", "1.36", installed, patched, ("1.37",))]
    app = still_console(fake)
    async with app.run_test(size=SIZES[1]) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        await driven.until(lambda: all(text in driven.content for text in ("http://", "memory", "2 h ago", "1.37")))
        for size in reversed(SIZES):
            await driven.resize(*size)
            assert difference(f"overview-{name}-{size[0]}", screen_text(app)) == ""


def test_a_gateway_that_is_known_to_be_down_is_a_fault() -> None:
    assert "▲ GatewaysServing gateway-1: this machine is not running" in overview(lines_of(seen(BROKEN))["alpha"])


def test_a_sound_cluster_names_its_failing_applications_first() -> None:
    assert overview(lines_of(seen(lab_of(alpha(), WEB, jobs())))["alpha"])[1] == "applications with a fault: queue"
