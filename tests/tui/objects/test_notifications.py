"""Notifications about the objects that the user has marked for them."""

from __future__ import annotations

from dataclasses import replace

import msgspec
import pytest

from core.api.tables import LiveRow, SourceState, TableChanged
from core.kube.client.decoding import ServerRow
from core.kube.rows import Metadata
from core.kube.tables.kinds import CONFIG_MAP
from core.kube.tables.server import server_shape
from tests.tui.conftest import PROD, Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.fakes.live_data import KINDS, listing, pod
from tests.tui.main.commands import command
from tests.tui.objects.tables import last_query
from tests.tui.snapshots import screen_text
from tui.objects.notifications import MOST_WATCHED, describe_change

NAME = "coredns-5d78c9869d-abcde"


async def test_a_change_is_reported_on_any_screen_and_to_the_terminal(
    console: Open, kubeconfig: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    written: list[str] = []
    monkeypatch.setattr("tui.terminal.alerts.write_to_terminal", lambda app, text: written.append(text))
    before = pod(NAME, namespace="kube-system", cluster=PROD)
    async with console() as driven:
        await driven.until(lambda: NAME in driven.content)
        watched = kubeconfig.live.listings["pods"] = listing("Pod", [before])
        await driven.press("end", "m")
        await driven.until(lambda: "1 watched" in screen_text(driven.app))
        await command(driven, "deployments")
        await driven.press("d")
        crashed = pod(NAME, namespace="kube-system", cluster=PROD, phase="Error", version=2)
        watched.coming.put_nowait(TableChanged((crashed,)))
        text = f"Pod kube-system/{NAME} in @prod: READY 1/1 → 0/1, STATUS Running → Error"
        await driven.until(lambda: text in screen_text(driven.app))
        assert written == [f"\x1b]9;Gondolier: {text}\x1b\\"]

        watched.sources = [SourceState(PROD, "", synced=True, since=NOON, trouble="no route")]
        watched.coming.put_nowait(TableChanged(sources=True))
        await driven.until(lambda: driven.notice.endswith("cannot be watched for now: no route"))
        driven.app.app_suspend_signal.publish(driven.app)
        watched.coming.put_nowait(TableChanged(gone=(before.key,)))
        await driven.until(lambda: driven.notice.endswith(": deleted"))
        assert len(written) == 2, "another program has the terminal"
        driven.app.app_resume_signal.publish(driven.app)
        assert "deleted" in written[2]

        await command(driven, "notify off")
        await driven.until(lambda: driven.main.watched == 0)


async def test_marked_objects_are_watched_together_up_to_a_limit(console: Open, kubeconfig: FakeBackend) -> None:
    rows = [pod(f"web-{number}", cluster=PROD) for number in range(MOST_WATCHED + 1)]
    kubeconfig.live.listings["pods"] = listing("Pod", rows)
    async with console() as driven:
        await driven.until(lambda: "web-20" in driven.content)
        await driven.press("asterisk", "m")
        await driven.until(lambda: "at most 20 objects can be watched" in driven.notice)
        await driven.press("space", "m")
        await driven.until(lambda: driven.notice == "you will be notified of changes to 20 objects")
        await driven.press("m")
        await driven.until(lambda: driven.notice.startswith("you will no longer be") and driven.main.watched == 0)


def with_metadata(row: LiveRow, **changes: object) -> LiveRow:
    metadata = msgspec.structs.replace(row.row.metadata, **changes)
    return replace(row, row=msgspec.structs.replace(row.row, metadata=metadata))


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"resource_version": "2"}, ""),
        ({"generation": 2}, "edited"),
        ({"uid": "other"}, "deleted and created again"),
        ({"labels": {"id": "api"}}, "LABELS id=web → id=api"),
    ],
)
def test_a_heartbeat_is_no_change(changes: dict[str, object], text: str) -> None:
    before = pod("web", restarts=1, restarted=30)
    assert describe_change(KINDS["Pod"].shape, before, with_metadata(before, **changes), NOON) == text


def test_each_version_of_a_config_map_is_an_edit() -> None:
    before = LiveRow("a", PROD, CONFIG_MAP, ServerRow(Metadata(name="a", resource_version="1")))
    after = with_metadata(before, resource_version="2")
    assert describe_change(server_shape(CONFIG_MAP, ()), before, after, NOON) == "edited"


async def test_a_change_before_the_watch_begins_is_reported_and_own_columns_are_watched(
    console: Open, kubeconfig: FakeBackend
) -> None:
    async with console(settings='views.pods.columns = [{ title = "QOS", path = ".status.qosClass" }]') as driven:
        await driven.until(lambda: NAME in driven.content)
        kubeconfig.live.listings["pods"] = listing("Pod", [pod(NAME, namespace="kube-system", cluster=PROD, version=2)])
        await driven.press("end", "m")
        await driven.until(lambda: driven.notice.endswith(f"{NAME} in @prod: changed"))
        query = last_query(kubeconfig)
        assert (query.fields, [column.title for column in query.columns]) == (f"metadata.name={NAME}", ["QOS"])
