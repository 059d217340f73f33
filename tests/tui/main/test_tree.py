"""The lines of the tree for different statuses."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.objects import ClusterRef
from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus, NodeStatus, PoolStatus
from tests.tui.fakes.data import NOON, alpha, jobs, lab, shop, web
from tests.tui.main.overviews import overview
from tui.logs.feed import feed_of
from tui.main.environment_tree import EnvironmentTree
from tui.objects.object_view import default_view
from tui.state.live_targets import clusters_of, target_of
from tui.state.statuses import Branch, EnvironmentStatuses
from tui.state.tree import PAGE, TreeLine, tree_lines
from tui.state.tree_row import measure_tree, tree_row
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.text import plain, width_of

NOTHING: frozenset[tuple[str, ...]] = frozenset()


def lines_of(status: EnvironmentStatus, **parts: object) -> dict[str, TreeLine]:
    branch = replace(Branch(status, live=True), **parts)
    return {line.key[-1]: line for line in tree_lines([branch], NOTHING, "", NOON)}


def test_an_environment_contains_clusters_groups_machines_pods_and_replicas_in_order() -> None:
    lines = tree_lines([Branch(lab(), live=True)], NOTHING, "", NOON)
    assert [(line.depth, line.name) for line in lines] == [
        (0, "lab"),
        (1, "alpha"),
        (2, "control plane 1/1"),
        (3, "kube-1"),
        (2, "workers 3/3"),
        (3, "kube-2"),
        (3, "kube-3"),
        (3, "kube-4"),
        (2, "gateways 1/1"),
        (3, "gateway-1"),
        (2, "web 2/2"),
        (3, "web-6c9f7d4b5-x2kqp"),
        (3, "web-6c9f7d4b5-k8wzn"),
        (2, "queue 0/1"),
        (3, "queue-7d9c5b-m4rtl"),
    ]


def test_a_pool_is_a_group_of_its_own_and_its_actions_name_it() -> None:
    nodes = tuple(replace(node, pool="gpu") if node.name == "kube-4" else node for node in alpha().nodes)
    cluster = replace(alpha(workers=2), nodes=nodes, pools=(PoolStatus("gpu", 1, 2), PoolStatus("empty", 0, 2)))
    lines = lines_of(replace(lab(), components=(cluster,)))
    groups = [line.name for line in lines.values() if line.depth == 2]
    assert groups == ["control plane 1/1", "workers 2/2", "gpu 1/1", "empty 0/0", "gateways 1/1"]
    assert lines["pool gpu"].selection("pool").place == "alpha/gpu"
    machine = lines["kube-4"]
    assert [machine.selection(subject).place for subject in machine.subjects] == ["alpha/kube-4", "alpha/gpu", ""]


def test_a_ready_environment_with_a_failed_component_names_it() -> None:
    assert lines_of(lab())["lab"].state == "failed"
    assert lines_of(lab())["lab"].note == "queue failed"
    assert lines_of(replace(lab(), components=(alpha(), web())))["lab"].state == "ready"


def test_unmet_conditions_during_a_run_are_progress_and_not_failures() -> None:
    assert lines_of(lab("deploying"))["queue"].state == "working"
    assert lines_of(lab("deploy failure"))["queue"].state == "failed"


def test_an_unready_machine_is_counted_with_its_reason() -> None:
    nodes = tuple(replace(n, ready=False, note="joining etcd") if n.name == "kube-4" else n for n in alpha().nodes)
    status = replace(lab("deploying"), components=(replace(alpha(), nodes=nodes),))
    lines = lines_of(status)
    assert lines["workers"].name == "workers 2/3"
    assert lines["workers"].note == "1 not ready"
    assert (lines["kube-4"].state, lines["kube-4"].note) == ("working", "joining etcd")


def test_a_declared_machine_that_does_not_exist_counts_as_missing() -> None:
    nodes = tuple(node for node in alpha().nodes if node.name != "kube-4")
    lines = lines_of(replace(lab(), components=(replace(alpha(), nodes=nodes),)))
    assert lines["workers"].name == "workers 2/3"
    assert lines["workers"].state == "planned"


def test_an_undeployed_environment_shows_no_live_state() -> None:
    status = replace(shop("shop", "ready"))
    lines = {line.key[-1]: line for line in tree_lines([Branch(status)], NOTHING, "", NOON)}
    assert lines["store"].state == "unknown"
    assert lines["workers"].name == "workers 4"


def test_an_unknown_condition_is_not_a_failure() -> None:
    component = replace(web(), conditions=(ConditionStatus("Available", "Unknown"),))
    assert lines_of(replace(lab(), components=(alpha(), component)))["web"].state == "stale"


def test_components_without_a_known_cluster_are_listed_under_the_environment() -> None:
    host = replace(web(), name="docker", kind="DockerStandaloneHost", cluster="", instances=())
    lines = lines_of(replace(lab(), components=(host,)))
    assert (lines["docker"].depth, lines["docker"].kind) == (1, "host")


def test_each_container_of_a_docker_host_has_its_own_line() -> None:
    host = replace(web(), name="docker", kind="DockerStandaloneHost", cluster="")
    container = list(lines_of(replace(lab(), components=(host,))).values())[-1]
    assert (container.kind, container.subjects) == ("container", ("container", "host", "environment"))
    assert container.selection("container").place == f"docker/{container.instance}"
    assert container.selection("host").place == "docker"
    assert container.selection("environment").place == ""


def test_collapsing_hides_everything_below() -> None:
    lines = tree_lines([Branch(lab(), live=True)], frozenset({("lab", "alpha")}), "", NOON)
    assert [line.name for line in lines] == ["lab", "alpha"]
    assert not lines[1].expanded


def test_a_filter_shows_matches_with_their_parents_and_expands_them() -> None:
    lines = tree_lines([Branch(lab(), live=True)], frozenset({("lab",)}), "QUEUE-7", NOON)
    assert [line.name for line in lines] == ["lab", "alpha", "queue 0/1", "queue-7d9c5b-m4rtl"]


def test_every_line_has_the_subject_of_its_actions() -> None:
    lines = lines_of(lab())
    assert lines["lab"].subjects == ("environment",)
    assert lines["alpha"].subjects == ("cluster", "environment")
    assert lines["kube-3"].subjects == ("machine", "workers", "environment")
    assert lines["gateway-1"].subjects == ("machine", "gateways", "environment")
    assert lines["kube-1"].subjects == ("machine", "control-plane", "environment")
    assert lines["web-6c9f7d4b5-x2kqp"].subjects == ("pod", "environment")
    assert lines["kube-3"].selection("workers").component == alpha()
    assert lines["kube-3"].selection("environment").component is None


def test_a_row_fits_the_tree_and_marks_truncated_text() -> None:
    for width in (20, 38, 52, 80):
        for line in tree_lines([Branch(lab(), live=True), Branch(shop("s" * 60, "new"))], NOTHING, "", NOON):
            row = tree_row(line, width, UNICODE)
            assert width_of(row) <= width
    long = tree_lines([Branch(shop("s" * 60, "new"))], NOTHING, "", NOON)[0]
    assert "…" in plain(tree_row(long, 40, UNICODE))


def test_a_draft_does_not_change_the_live_state() -> None:
    lines = lines_of(replace(lab("pending"), draft=True))
    assert (lines["lab"].note, lines["lab"].state) == ("queue failed · draft", "failed")
    assert lines["queue"].state == "failed", "not only planned"
    assert lines_of(replace(lab("pending"), deployed=False))["lab"].state == "planned"


def test_a_narrow_tree_keeps_the_name_of_a_group_and_its_note() -> None:
    line = replace(lines_of(lab())["control-plane"], note="1 not ready", state="degraded")
    assert "control plane 1/1 1 not ready" in plain(tree_row(line, 37, UNICODE))
    assert "10.7" not in plain(tree_row(lines_of(lab())["kube-1"], 37, UNICODE)), "a detail goes"
    assert "…" in plain(tree_row(line, 30, UNICODE))


def test_a_host_without_applications_is_complete() -> None:
    status = lab()
    host = ComponentStatus("box", "DockerStandaloneHost")
    lines = tree_lines([Branch(replace(status, components=(host,)), live=True)], NOTHING, "", NOON)
    assert lines[1].name == "box"
    assert clusters_of(lines[1]) == ()


def test_the_cursor_moves_to_a_requested_line_when_it_appears() -> None:
    tree = EnvironmentTree(UNICODE)
    lines = tree_lines([Branch(lab(), live=True)], NOTHING, "", NOON)
    tree.show_tree(lines, "")
    tree.seek(("shop",))
    assert tree.cursor == 0
    tree.show_tree([*lines, *tree_lines([Branch(shop("shop", "new"))], NOTHING, "", NOON)], "")
    assert tree.selected is not None
    assert tree.selected.key == ("shop",)


def test_after_its_environment_is_removed_the_cursor_moves_to_another_environment() -> None:
    tree = EnvironmentTree(UNICODE)
    branches = [Branch(lab(), live=True), Branch(shop("shop", "ready"))]
    tree.show_tree(tree_lines(branches, NOTHING, "", NOON), "")
    tree.select(("shop", "store"))
    tree.show_tree(tree_lines(branches[:1], NOTHING, "", NOON), "")
    assert tree.selected is not None
    assert tree.selected.key == ("lab",)
    tree.show_tree([], "none")
    assert tree.selected is None


def test_rows_are_ascii_on_an_ascii_terminal() -> None:
    for line in tree_lines([Branch(lab(), live=True, stale_since=NOON)], NOTHING, "", NOON):
        assert plain(tree_row(line, 60, ASCII)).isascii()


def test_an_unreachable_environment_shows_its_age_and_a_stale_mark_on_every_line() -> None:
    lines = lines_of(lab(), stale_since=NOON - 190)
    assert lines["lab"].note == "stale 3 min"
    assert {plain(tree_row(line, 60, UNICODE)).strip(" ▾▸")[0] for line in lines.values()} == {"◌"}


def test_staleness_counts_from_the_last_update_and_ends_with_the_next() -> None:
    statuses = EnvironmentStatuses()
    assert statuses.reload([lab(), shop("gone", "new")]) == (["lab", "gone"], [])
    statuses.receive(lab())
    statuses.mark_stale("lab", "no answer", NOON + 60)
    statuses.mark_stale("lab", "still no answer", NOON + 120)
    branch = statuses.get("lab")
    assert branch is not None
    assert branch.staleness(NOON + 120) == "stale 2 min"
    assert branch.trouble == "still no answer"
    statuses.receive(replace(lab(), taken=NOON + 121))
    assert not statuses.has_ages
    assert statuses.reload([lab()]) == ([], ["gone"])


def test_an_unreachable_component_keeps_its_last_state_with_its_age() -> None:
    statuses = EnvironmentStatuses()
    statuses.reload([lab()])
    statuses.receive(lab())
    away = (ConditionStatus("Ready", "Unknown", "CannotLook", "the API server does not answer"),)
    unseen = tuple(replace(node, ready=False, note="not checked yet") for node in alpha().nodes)
    blind = (
        replace(alpha(), conditions=away, nodes=unseen, seen=0.0),
        replace(web(), conditions=away, instances=(), ready_replicas=0, seen=0.0),
    )
    for taken in (NOON + 5, NOON + 10):
        statuses.receive(replace(lab(), components=blind, taken=taken))
    assert statuses.has_ages
    lines = {line.key[-1]: line for line in tree_lines(statuses, NOTHING, "", NOON + 190)}
    assert [lines[name].note for name in ("lab", "alpha", "web")] == ["unknown", "stale 3 min", "stale 3 min"]
    assert [lines[name].name for name in ("workers", "web")] == ["workers 3/3", "web 2/2"]
    assert lines["kube-2"].note == "10.7.0.12"
    for name in ("alpha", "workers", "kube-2", "web", "web-6c9f7d4b5-x2kqp"):
        assert plain(tree_row(lines[name], 60, UNICODE)).strip(" ▾▸").startswith("◌"), name
    statuses.receive(lab())
    assert not statuses.has_ages


def test_unchecked_machines_are_unknown_and_not_counted() -> None:
    nodes = tuple(replace(node, ready=False, note="not checked yet") for node in alpha().nodes)
    away = (ConditionStatus("Ready", "Unknown", "CannotLook", "the API server does not answer"),)
    cluster = replace(alpha(), conditions=away, nodes=nodes, seen=0.0)
    lines = lines_of(replace(lab(), components=(cluster,)))
    assert (lines["workers"].name, lines["workers"].note, lines["workers"].state) == ("workers 3", "", "unknown")
    assert (lines["kube-2"].state, lines["kube-2"].note) == ("unknown", "not checked yet")
    for name in ("lab", "kube-2"):
        text = "\n".join(overview(lines[name]))
        assert ("no answer" if name == "lab" else "not checked yet") in text
        assert "not ready" not in text


def test_the_database_never_overwrites_live_state() -> None:
    statuses = EnvironmentStatuses()
    statuses.reload([replace(lab(), components=())])
    statuses.receive(lab())
    statuses.reload([replace(lab(), components=())])
    branch = statuses.get("lab")
    assert branch is not None
    assert branch.status.components == (alpha(), web(), jobs())


def test_a_replica_is_collapsed_at_first_and_contains_its_containers() -> None:
    assert "site" not in lines_of(lab())
    replica = ("lab", "alpha", "web", "web-6c9f7d4b5-x2kqp")
    lines = tree_lines([Branch(lab(), live=True)], frozenset({replica}), "", NOON)
    container = next(line for line in lines if line.kind == "pod-container")
    assert (container.key, container.instance, container.container) == ((*replica, "site"), replica[-1], "site")
    assert next(line for line in lines if line.key == replica).expanded
    target = target_of(container)
    assert target is not None
    assert (target.name, target.container) == (replica[-1], "site")
    feed = feed_of(container)
    assert feed is not None
    assert (feed.title, feed.query.container) == ("site", "site")


def test_machines_replicas_and_their_containers_keep_the_uids_of_their_objects() -> None:
    cluster = replace(alpha(), nodes=(NodeStatus("kube-2", "worker", True, "10.7.0.2", uid="of the node"),))
    pod = replace(web(), instances=(replace(web().instances[0], uid="of the pod"),))
    branch = Branch(replace(lab(), components=(cluster, pod)), live=True)
    lines = tree_lines([branch], frozenset({("lab", "alpha", "web", pod.instances[0].name)}), "", NOON)
    uids = {line.kind: target.uid for line in lines if (target := target_of(line))}
    assert uids == {"machine": "of the node", "replica": "of the pod", "pod-container": "of the pod"}


def test_more_than_a_thousand_lines_are_shown_page_by_page() -> None:
    nodes = tuple(NodeStatus(f"kube-{n}", "worker", True, "10.7.0.1") for n in range(2500))
    branch = Branch(replace(lab(), components=(replace(alpha(), workers=2500, nodes=nodes), web())), live=True)
    workers = ("lab", "alpha", "workers")

    def shown(pages: dict[tuple[str, ...], int]) -> list[TreeLine]:
        return [line for line in tree_lines([branch], NOTHING, "", NOON, pages=pages) if line.key[:3] == workers]

    lines = shown({})
    assert len(lines) == 1 + PAGE + 1
    assert (lines[-1].kind, lines[-1].name) == ("more", "1,500 more: press Enter to show them")
    assert len(shown({workers: 2})) == 1 + 2 * PAGE + 1
    assert [line.kind for line in shown({workers: 3})].count("more") == 0
    assert any(line.name.startswith("web") for line in tree_lines([branch], NOTHING, "", NOON))


def test_an_environment_on_an_existing_cluster_shows_its_own_namespace() -> None:
    pod = replace(web(), cluster="", namespace="payments")
    status = EnvironmentStatus("shop", "ready", "kubeconfig", False, (pod,), deployed=True, taken=NOON)
    lines = {line.key[-1]: line for line in tree_lines([Branch(status, live=True)], NOTHING, "", NOON)}
    queries = [view.query for name in ("shop", "web") if (view := default_view(lines[name]))]
    assert [(query.clusters, query.namespaces) for query in queries] == [((ClusterRef("shop", ""),), ("payments",))] * 2


@pytest.mark.parametrize("name", ["laboratory", "laboratory2"])
def test_a_tree_with_room_is_wide_enough_for_its_widest_tag(name: str) -> None:
    """Widths are rounded up to an even number, so only every other one lacks the scroll bar's cell."""
    line = replace(lines_of(lab())["lab"], name=name, tag="server")
    tree = EnvironmentTree(UNICODE)
    tree.show_tree([line], "")
    beside_the_scroll_bar = tree.width_in(160) - 1
    assert plain(tree_row(line, beside_the_scroll_bar, UNICODE, measure_tree([line]).notes)).endswith("server")
