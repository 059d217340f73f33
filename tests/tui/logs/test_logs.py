"""The log view: following, searching, filtering and reloading."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.logs import LogSource
from core.api.objects import ClusterRef
from core.api.status import ComponentStatus, InstanceStatus
from core.support.errors import Unreachable
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, K8, NOON, X2, record
from tests.tui.logs.helpers import WEB, log_of, open_logs, query_of
from tui.logs.line_style import time_text
from tui.logs.log_lines import LogLines
from tui.logs.logs_screen import LogScreen
from tui.main.main_screen import MainScreen
from tui.state.live_targets import POD

SITE, DB = (LogSource(ClusterRef("lab", "box"), "", name, "") for name in ("site", "db"))


async def test_the_log_of_a_pod_follows_all_its_replicas(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        assert log_of(driven).has_focus
        assert (query_of(fake).clusters, query_of(fake).labels) == ((ALPHA,), "id=web")
        fake.live.coming.put_nowait([record(X2, 9, "fresh")])
        await driven.until(lambda: "fresh" in driven.content)
        assert "● following" in driven.content


async def test_a_restart_appears_as_a_separator(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        assert "─── k8wzn restarted (exit 137, OOMKilled) " in driven.content


async def test_the_log_of_a_replica_requests_only_that_replica(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB, "web-6c9f7d4b5-k8wzn")
        (target,) = query_of(fake).targets
        assert not query_of(fake).labels
        assert (target.kind, target.name, target.namespace) == (POD, "web-6c9f7d4b5-k8wzn", "default")


async def test_a_machine_offers_the_logs_of_its_services(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-2")
        await driven.press("4")
        call = ("service_logs", ALPHA, "kube-2", "kubelet", None)
        await driven.until(lambda: fake.live.called("service_logs") == [call])
        await driven.press("tab", "a")
        await driven.until(lambda: fake.live.called("service_logs")[-1][3] == "containerd")
        await driven.press("0", "2")
        await driven.until(lambda: fake.live.called("service_logs")[-1][3:] == ("containerd", 300))
        await driven.press("p")
        await driven.until(lambda: "including the one before the last restart" in driven.notice)


def on_a_host(fake: FakeBackend) -> None:
    """Add a Docker host with two applications to the lab."""
    names = ("db", "site")
    containers = tuple(InstanceStatus(name, "running", True, "", 0, 60, ()) for name in names)
    host = ComponentStatus("box", "DockerStandaloneHost", replicas=2, ready_replicas=2, instances=containers)
    fake.statuses["lab"] = replace(fake.statuses["lab"], components=(host,))
    fake.records = [record(SITE, 1, "GET / 200"), record(DB, 2, "ready"), record(DB, 3, "exit 1", "restarted")]


async def test_a_docker_host_follows_the_logs_of_all_its_containers(console: Open, fake: FakeBackend) -> None:
    on_a_host(fake)
    async with console() as driven:
        await driven.select("lab", "box")
        await driven.press("l")
        await driven.until(lambda: "GET / 200" in driven.content)
        assert fake.called("host_logs") == [("host_logs", "lab", "box", "", "None")]
        assert f"{time_text(NOON + 1, 'time', 0)} site GET / 200" in driven.content
        assert "─── db restarted (exit 1) " in driven.content
        fake.coming.put_nowait([record(LogSource(SITE.cluster, "", "", ""), 4, "no answer in 5 s", "lost")])
        await driven.until(lambda: "─── lab/box lost: no answer in 5 s " in driven.content)
        assert "◌ lab/box lost, reconnecting" in driven.content
        fake.coming.put_nowait([record(LogSource(SITE.cluster, "", "", ""), 5, "after 9 s", "back")])
        await driven.until(lambda: "● following" in driven.content)
        assert "─── lab/box is back after 9 s " in driven.content


async def test_a_docker_hosts_log_can_be_limited_to_an_application_and_a_start(
    console: Open, fake: FakeBackend
) -> None:
    on_a_host(fake)
    async with console() as driven:
        await driven.select("lab", "box", "site")
        await driven.press("l")
        await driven.until(lambda: fake.called("host_logs") == [("host_logs", "lab", "box", "site", "None")])
        await driven.until(lambda: "Logs of site   application site" in driven.content)
        await driven.press("0", "1")
        await driven.until(lambda: fake.called("host_logs")[-1] == ("host_logs", "lab", "box", "site", "60"))
        await driven.press("a")
        await driven.until(lambda: "all applications   since 1 m" in driven.content)
        await driven.press("a")
        await driven.until(lambda: "application db   since 1 m" in driven.content)


async def test_moving_up_pauses_and_counts_new_lines_until_end_is_pressed(console: Open, fake: FakeBackend) -> None:
    fake.live.records = [record(X2, number, f"GET /cart {number}") for number in range(200)]
    async with console() as driven:
        await open_logs(driven, *WEB)
        view = log_of(driven)
        await driven.until(lambda: view.scroll_offset.y > 0)
        await driven.press("up")
        await driven.until(lambda: "▼ paused, nothing new" in driven.content)
        top = view.scroll_offset.y
        fake.live.coming.put_nowait([record(X2, 200 + number, f"late {number}") for number in range(30)])
        await driven.until(lambda: "paused, 30 new below" in driven.content)
        assert view.scroll_offset.y == top
        await driven.press("end")
        await driven.until(lambda: "following" in driven.content)
        assert view.scroll_offset.y == view.max_scroll_y


async def test_a_search_keeps_all_lines_until_x_filters_them(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("slash", *"1182")
        await driven.until(lambda: "2 of 2" in driven.content)
        assert "listening" in driven.content
        await driven.press("enter", "N")
        await driven.until(lambda: "1 of 2" in driven.content)
        await driven.press("x")
        await driven.until(lambda: "listening" not in driven.content)
        assert "only matches" in driven.content
        assert "2 of 5 lines" in driven.content
        await driven.press("x")
        await driven.until(lambda: "listening" in driven.content)


async def test_new_lines_are_searched_too(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("slash", *"timeout", "enter", "x")
        await driven.until(lambda: "1 of 5 lines" in driven.content)
        fake.live.coming.put_nowait([record(X2, 9, "a quiet line"), record(X2, 10, "another Timeout")])
        await driven.until(lambda: "another Timeout" in driven.content)
        assert "quiet" not in driven.content


async def test_an_invalid_pattern_is_reported_when_it_is_submitted(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("slash", *"/[/", "enter")
        await driven.until(lambda: "[ is not a valid pattern" in driven.notice)


async def test_escape_ends_a_search(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("slash", *"1182", "escape")
        await driven.until(lambda: log_of(driven).search.query is None)
        assert log_of(driven).has_focus


async def test_escape_clears_the_search_then_the_filter_then_leaves(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("slash", *"1182", "enter", "x")
        await driven.until(lambda: "only matches" in driven.content)
        await driven.press("escape")
        await driven.until(lambda: "only 1182" in driven.content)
        await driven.press("escape")
        await driven.until(lambda: "listening" in driven.content)
        assert log_of(driven).has_focus
        await driven.press("escape")
        await driven.until(lambda: driven.main.environments.has_focus)


async def test_display_settings_apply_to_the_next_log(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("t", "f", "w")
        await driven.until(lambda: "date   raw JSON   wrapped" in driven.content)
        await driven.press("colon", *"logs id=web", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))
        style = driven.app.screen.query_one(LogLines).line_style
        assert (style.times, style.json, style.wrap) == ("date", False, True)


async def test_several_words_are_highlighted_in_different_tones(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("h", *"timeout GET", "enter")
        await driven.until(lambda: len(log_of(driven).line_style.highlights) == 2)
        tones = {span.text: span.tone for number in range(5) for span in log_of(driven).line_at(number)}
        assert (tones["timeout"], tones["GET"]) == ("term-a", "term-b")


@pytest.mark.parametrize(
    ("key", "since", "tail"), [("1", 60, None), ("0", None, 500), ("5", 3600, None), ("8", None, None)]
)
async def test_the_start_of_a_log_can_be_chosen(
    console: Open, fake: FakeBackend, key: str, since: float | None, tail: int | None
) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("0", key)
        await driven.until(lambda: len(fake.live.called("logs")) == 2)
        assert (query_of(fake).since, query_of(fake).tail) == (since, tail)


async def test_digits_switch_tabs_also_in_a_log(console: Open) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        for key, tab in (("2", "endpoints"), ("4", "logs"), ("1", "overview")):
            await driven.press(key)
            await driven.until(lambda tab=tab: driven.main.pane.tab == tab)


async def test_one_key_cycles_through_all_containers(console: Open, fake: FakeBackend) -> None:
    fake.live.log_container_list = ["prepare", "site", "debug"]
    async with console() as driven:
        await open_logs(driven, *WEB)
        for name in ("prepare", "site", "debug"):
            fake.live.records = [record(replace(X2, container=name), 1, "alone")]
            await driven.press("a")
            await driven.until(lambda name=name: f"container {name}" in driven.content)
            assert query_of(fake).container == name
        await driven.press("a", "a", "a")
        await driven.until(lambda: "container site" in driven.content)


async def test_pods_are_selected_by_a_part_of_their_names(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        for command in ("default pod/web", "default/web"):
            await driven.press("colon", *f"logs {command}", "enter")
            await driven.until(lambda: isinstance(driven.app.screen, LogScreen) and bool(fake.live.called("logs")))
            assert (query_of(fake).namespaces, query_of(fake).name) == (("default",), "web")
            fake.live.calls.clear()
            await driven.press("escape")
            await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        await driven.press("colon", *"pods default/web", "enter")
        await driven.until(lambda: "use `:pods default /web`" in driven.notice)


async def test_logs_can_be_selected_by_labels_in_several_clusters(console: Open, fake: FakeBackend) -> None:
    store = ClusterRef("shop-prod", "store")
    fake.live.cluster_list.append(store)
    async with console() as driven:
        await driven.until(lambda: len(driven.main.shared.clusters) == 2)
        await driven.press("colon", *"logs default,shop app=web @all /timeout", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))
        await driven.until(lambda: bool(fake.live.called("logs")))
        query = query_of(fake)
        assert (query.clusters, query.namespaces, query.labels) == ((ALPHA, store), ("default", "shop"), "app=web")
        log = driven.app.screen.query_one(LogLines)
        await driven.until(lambda: log.shown == 1)
        assert "timeout" in log.buffer[1].text


async def test_the_previous_run_of_one_container_can_be_read(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.press("a")
        await driven.until(lambda: query_of(fake).container == "site")
        await driven.press("p")
        await driven.until(lambda: query_of(fake).previous)
        assert "before the restart" in driven.content
        await driven.press("a")
        await driven.until(lambda: query_of(fake).container == "")


async def test_a_log_that_ended_or_failed_can_be_read_again(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        fake.live.coming.put_nowait(None)
        await driven.until(lambda: "· ended" in driven.content)
        fake.live.failures["logs"] = Unreachable("the API is away", where="alpha")
        await driven.press("l")
        await driven.until(lambda: "✖ alpha: the API is away" in driven.content)
        del fake.live.failures["logs"]
        await driven.press("l")
        await driven.until(lambda: "● following" in driven.content and "GET /cart" in driven.content)


async def test_selecting_another_line_opens_its_log(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        await driven.select("lab", "alpha", "queue")
        await driven.until(lambda: query_of(fake).labels == "id=queue")
        await driven.until(lambda: "Logs of queue" in driven.content)
        await driven.select("lab", "alpha")
        await driven.until(lambda: "logs: select a pod" in driven.content)


async def test_a_paused_log_keeps_its_position_when_old_lines_are_dropped(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_logs(driven, *WEB)
        view = log_of(driven)
        view.buffer.__init__(1000)
        view.add([])
        view.clear()
        fake.live.coming.put_nowait([record(K8, number, f"line {number}") for number in range(1000)])
        await driven.until(lambda: view.line_count == 1000)
        await driven.press("pageup")
        await driven.until(lambda: view.unseen is not None)
        top = view.line_at(view.scroll_offset.y)
        fake.live.coming.put_nowait([record(K8, number, f"late {number}") for number in range(50)])
        await driven.until(lambda: view.unseen == 50)
        assert view.buffer.dropped == 50
        assert view.line_at(view.scroll_offset.y) == top
