"""Live objects in the console: tables, filters, marks and navigation."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.api.logs import LogQuery
from core.api.tables import SourceState, TableChanged, TableQuery
from core.support.errors import Refusal, Unreachable
from tests.tui.conftest import Open
from tests.tui.driving import UNCONFIRMED
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.fakes.live_data import pod
from tests.tui.objects.tables import last_query, objects_tab, open_objects, row_names, selected_name
from tests.tui.screens import run_command
from tui.dialogs.choose import ChooseScreen
from tui.logs.logs_screen import LogScreen
from tui.main.main_screen import MainScreen

pytestmark = pytest.mark.usefixtures("live_objects")


# Tables for lines of the tree


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (("lab",), TableQuery((ALPHA,), "pods")),
        (("lab", "alpha"), TableQuery((ALPHA,), "pods")),
        (("lab", "alpha", "workers"), TableQuery((ALPHA,), "nodes")),
        (("lab", "alpha", "workers", "kube-2"), TableQuery((ALPHA,), "pods", fields="spec.nodeName=kube-2")),
        (("lab", "alpha", "web"), TableQuery((ALPHA,), "pods", ("default",), "id=web")),
    ],
)
async def test_each_line_of_the_tree_has_its_table(
    console: Open, fake: FakeBackend, line: tuple[str, ...], expected: TableQuery
) -> None:
    async with console() as driven:
        await open_objects(driven, *line)
        assert last_query(fake) == expected


async def test_the_table_shows_the_state_of_each_pod(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        assert "◆" not in driven.content
        row = next(line for line in driven.content.splitlines() if "queue-7d9c5b" in line)
        assert "✖" in row
        assert "CrashLoopBackOff" in row
        assert "RESTARTS" in driven.content
        healthy = [line for line in driven.content.splitlines() if "web-6c9f" in line or "coredns-" in line]
        assert ["●" in line and "Running" in line for line in healthy] == [True] * 3


async def test_the_cursor_is_on_the_selected_replica(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.until(lambda: selected_name(driven) == "web-6c9f7d4b5-k8wzn")


async def test_the_cursor_stays_on_its_pod_when_rows_change(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        objects_tab(driven).lines.select(f"{ALPHA} default/queue-7d9c5b-m4rtl")
        table = fake.live.listings["pods"]
        table.coming.put_nowait(TableChanged((pod("a-first"),), (f"{ALPHA} kube-system/coredns-5d78c9869d-abcde",)))
        await driven.until(lambda: row_names(driven)[0] == "a-first")
        assert selected_name(driven) == "queue-7d9c5b-m4rtl"


async def test_the_rows_of_a_lost_cluster_stay_with_an_explanation(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        table = fake.live.listings["pods"]
        table.sources[0] = SourceState(ALPHA, "", True, NOON - 65, "no route to host", NOON + 4)
        table.coming.put_nowait(TableChanged(sources=True))
        await driven.until(lambda: "◌ lab/alpha stale 1 min, retrying in 4 s: no route to host" in driven.content)
        assert len(row_names(driven)) == 4
        await driven.press("f5")
        await driven.until(lambda: table.retried == 1)


async def test_a_table_that_cannot_be_loaded_shows_the_error(console: Open, fake: FakeBackend) -> None:
    fake.live.failures["listing"] = Unreachable("refused", where="lab/alpha")
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("3")
        await driven.until(lambda: "✖ lab/alpha: refused" in driven.content)
        assert "loading" not in driven.content


async def test_an_unknown_kind_is_reported_and_the_previous_table_returns(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        before = row_names(driven)
        fake.live.failures["listing"] = Refusal("it serves no kind foo", where="lab/alpha", fix="did you mean `pods`?")
        await driven.press("colon", *"foo", "enter")
        await driven.until(lambda: "it serves no kind foo" in driven.notice)
        del fake.live.failures["listing"]
        await driven.press("f5")
        await driven.until(lambda: row_names(driven) == before)


async def test_a_table_that_cannot_be_loaded_has_no_columns(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        fake.live.failures["listing"] = Unreachable("refused", where="lab/alpha")
        await run_command(driven, "services")
        await driven.until(lambda: "✖ lab/alpha: refused" in driven.content)
        assert "RESTARTS" not in driven.content


async def test_an_empty_table_says_whether_it_is_filtered(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await run_command(driven, "deployments")
        await driven.until(lambda: "web" in row_names(driven))
        await driven.press("exclamation_mark")
        await driven.until(lambda: "no faults" in driven.content)
        await driven.press("exclamation_mark", "slash", *"zzz", "enter")
        await driven.until(lambda: "no matches for the filter" in driven.content)


async def test_keys_in_an_empty_table_do_not_apply_to_the_tree(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("slash", *"zzz", "enter")
        await driven.until(lambda: not row_names(driven))
        await driven.press("minus")
        await driven.until(lambda: "nothing is selected: the table is empty" in driven.notice)
        assert driven.app.screen is driven.main


async def test_the_heading_shows_the_kind_and_its_namespaces(console: Open, fake: FakeBackend) -> None:
    fake.live.listings["no"] = fake.live.listings["nodes"]
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        assert "all namespaces" in driven.content
        await run_command(driven, "no")
        await driven.until(lambda: "nodes   lab/alpha" in driven.content)
        assert "all namespaces" not in driven.content


async def test_the_events_of_a_machine_are_selected_by_its_name(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-2")
        await driven.press("5")
        await driven.until(lambda: "BackOff" in driven.content)
        assert last_query(fake).fields == "involvedObject.name=kube-2"


# Filter, marks, columns


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("web", 2),
        ("!web", 2),
        ("^web-.*x2", 1),
        ("-l id=queue", 1),
        ("-f wbk8", 1),
        ("CrashLoop", 1),
    ],
)
async def test_a_filter_applies_while_the_user_types(console: Open, typed: str, expected: int) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("slash", *typed)
        await driven.until(lambda: len(row_names(driven)) == expected)
        await driven.press("enter")
        assert f"{expected} of 4" in driven.content
        await driven.press("escape")
        await driven.until(lambda: len(row_names(driven)) == 4)


async def test_faults_wide_columns_and_sort_order_can_be_switched(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("exclamation_mark")
        await driven.until(lambda: row_names(driven) == ["queue-7d9c5b-m4rtl"])
        await driven.press("exclamation_mark", "z", "w")
        await driven.until(lambda: "%CPU/L" in driven.content)
        assert [name.startswith("coredns") for name in row_names(driven)] == [False, False, False, True], "by namespace"
        await driven.press("I")
        await driven.until(lambda: "NAMESPACE↓" in driven.content)
        assert row_names(driven)[0].startswith("coredns")


async def test_columns_can_be_chosen(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("comma")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("space", "enter")
        await driven.until(lambda: "NAMESPACE" not in driven.content)


async def test_marks_are_counted_and_escape_removes_them(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("space", "down", "M")
        await driven.until(lambda: "3 marked" in driven.content)
        await driven.press("asterisk")
        await driven.until(lambda: "4 marked" in driven.content)
        await driven.press("escape")
        await driven.until(lambda: "marked" not in driven.content)


async def test_names_can_be_copied_and_the_table_saved(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("end", "c")
        await driven.until(lambda: driven.notice == f"{UNCONFIRMED}: coredns-5d78c9869d-abcde")
        assert driven.app.clipboard == "coredns-5d78c9869d-abcde"
        await driven.press("S")
        await driven.until(lambda: driven.notice.startswith("saved: "))
        lines = Path(driven.notice.removeprefix("saved: ")).read_text().splitlines()
        assert lines[0].startswith("NAME\tNAMESPACE")
        assert len(lines) == 5


async def test_namespaces_can_be_chosen(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("N")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("down", "space", "enter")
        await driven.until(lambda: last_query(fake).namespaces == ("default",))


# Navigation


async def test_enter_opens_a_deployment_and_escape_returns(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await run_command(driven, "deployments")
        await driven.until(lambda: row_names(driven) == ["queue", "web"])
        await driven.press("down", "enter")
        await driven.until(lambda: last_query(fake).owner == "d-web")
        await driven.press("escape")
        await driven.until(lambda: last_query(fake).resource == "deployments")
        await driven.press("escape")
        await driven.until(lambda: last_query(fake) == TableQuery((ALPHA,), "pods"))
        await driven.press("escape")
        await driven.until(lambda: driven.main.environments.has_focus)


async def test_enter_on_a_pod_opens_its_containers_and_then_the_log_of_one(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        name = row_names(driven)[-1]
        await driven.press("end", "enter")
        await driven.until(lambda: row_names(driven) == ["site"])
        assert last_query(fake).fields == f"metadata.name={name}"
        await driven.press("enter")
        await driven.until(lambda: bool(fake.live.called("logs")))
        assert isinstance(driven.app.screen, LogScreen)
        query = fake.live.called("logs")[0][1]
        assert isinstance(query, LogQuery)
        assert ([target.name for target in query.targets], query.container) == ([name], "site")
        await driven.press("escape")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))


async def test_selecting_another_line_shows_its_objects(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await run_command(driven, "deployments")
        await driven.until(lambda: last_query(fake).resource == "deployments")
        await driven.select("lab", "alpha", "workers")
        await driven.until(lambda: last_query(fake).resource == "nodes")
