"""Operations on live objects, and the screens that list them: journal, port-forwards and pulse."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import cast

import pytest
from textual.app import App

from core.api.live.access import AccessRule, AccessRules
from core.api.live.debugging import NoShell
from core.api.objects import Right, Target
from core.api.operations import EditConflict, Finished, JournalEntry, Progress, Replaced, Result
from core.api.views import EtcdView, GatewayView, MemberView, ProxyView, PublicationView, ServerView, Usage, UsagePoint
from core.kube.tables.kinds import POD
from core.model.schema.guardrails import Guardrail, Guardrails
from core.support.errors import Refusal, Trouble
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.fakes.live_data import listings
from tests.tui.objects.test_objects import command, open_objects
from tui.dialogs.answer import Answer
from tui.dialogs.ask import AskScreen
from tui.dialogs.text import TextScreen
from tui.documents.conflict_screen import ConflictScreen
from tui.main.forwards_screen import ForwardsScreen
from tui.main.main_screen import MainScreen
from tui.main.operations_screen import OperationsScreen
from tui.objects.pulse_screen import PulseScreen
from tui.runs.journal_screen import JournalScreen
from tui.runs.journal_table import JournalRow, entry_text, journal_table
from tui.state.operations import Operation
from tui.terminal.handover import hand_over_terminal, run_program
from tui.widgets.line_view import LineView
from tui.widgets.strip_line import StripLine
from tui.widgets.table_lines import TableLines

KUBE_2 = ("lab", "alpha", "workers", "kube-2")


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    """The lab with live objects."""
    fake.live.listings = listings()
    return fake


async def form(driven: Driven) -> str:
    """Wait for a dialog with fields and return its text."""
    await driven.until(lambda: isinstance(driven.app.screen, AskScreen))
    screen = driven.app.screen
    await driven.until(lambda: screen.focused is not None)
    return "\n".join(text_of(view) for view in screen.query(LineView))


async def opened_form(driven: Driven) -> AskScreen:
    """Wait for a dialog with fields and return it."""
    await form(driven)
    assert isinstance(driven.app.screen, AskScreen)
    return driven.app.screen


async def back(driven: Driven) -> None:
    await driven.until(lambda: isinstance(driven.app.screen, MainScreen))


def performed(fake: FakeBackend) -> list[tuple[object, ...]]:
    """The performed operations as action, object names and arguments."""
    return [(call[1], [one.name for one in call[2]], call[3]) for call in fake.live.called("perform")]  # type: ignore[attr-defined]


async def deployments(driven: Driven) -> None:
    await driven.select("lab", "alpha")
    await command(driven, "deployments")
    await driven.until(lambda: driven.main.query_one("#objects TableLines", TableLines).table.total == 2)
    await driven.press("end")


# Operations


@pytest.mark.parametrize(("key", "action"), [("+", "scale-up"), ("-", "scale-down")])
async def test_adding_or_removing_a_replica_needs_no_confirmation(
    console: Open, fake: FakeBackend, key: str, action: str
) -> None:
    fake.live.told = [Finished("web has 3 replicas", 1, 0)]
    async with console() as driven:
        await deployments(driven)
        await driven.press(key)
        await driven.until(lambda: performed(fake) == [(action, ["web"], {})])
        await driven.until(lambda: driven.notice.endswith("web has 3 replicas"))


async def test_scaling_suggests_the_current_number_of_replicas(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await deployments(driven)
        await driven.press("=")
        words = await form(driven)
        assert "kubectl scale web" in words
        await driven.press("backspace", "5", "enter")
        await driven.until(lambda: performed(fake) == [("scale", ["web"], {"replicas": 5})])


async def test_an_empty_required_field_prevents_the_operation(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await deployments(driven)
        await driven.press("=")
        await form(driven)
        await driven.press("backspace", "enter")
        await driven.until(lambda: "required" in text_of(driven.app.screen.query_one("#about", LineView)))
        await driven.press("escape")
        await back(driven)
        assert not performed(fake)


async def test_setting_an_image_suggests_the_current_one(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await deployments(driven)
        await driven.press("i")
        await form(driven)
        await driven.press("down", "end", *"-alpine", "enter")
        wanted = {"container": "site", "image": "nginx:1.29-alpine"}
        await driven.until(lambda: performed(fake) == [("set-image", ["web"], wanted)])


async def test_a_deletion_asks_for_confirmation_and_focuses_cancel(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "delete")
        words = await form(driven)
        assert "▸ esc Cancel" in words
        assert "Everything running in it will stop." in words
        await driven.press("enter")
        await back(driven)
        assert not performed(fake)
        await driven.press("delete")
        await form(driven)
        await driven.press("tab", "enter")
        arguments = {"grace": None, "force": False, "propagation": "Background"}
        await driven.until(lambda: performed(fake) == [("delete", ["coredns-5d78c9869d-abcde"], arguments)])


async def test_space_changes_flags_and_choices(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("home", "delete")
        await form(driven)
        await driven.press("tab", "tab", "tab", "space", "down", "space", "enter")
        await driven.until(lambda: bool(performed(fake)))
        assert performed(fake)[0][2] == {"grace": None, "force": True, "propagation": "Foreground"}


async def test_deleting_several_objects_requires_their_number(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("home", "space", "space", "delete")
        words = await form(driven)
        assert "Delete: 2 pods" not in words
        assert "Type 2 to continue" in words
        await driven.press("tab", "tab", "3", "enter")
        await driven.until(lambda: "type 2 to confirm" in text_of(driven.app.screen.query_one("#about", LineView)))
        await driven.press("backspace", "2", "enter")
        await driven.until(lambda: len(performed(fake)) == 1)
        assert performed(fake)[0][1] == ["coredns-5d78c9869d-abcde", "queue-7d9c5b-m4rtl"]


async def test_cordon_asks_for_confirmation_and_refuses_cordoned_nodes(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "workers")
        await driven.press("home", "C")
        assert "Cordon" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: performed(fake) == [("cordon", ["kube-2"], {})])
        await driven.press("down", "C")
        await driven.until(lambda: "kube-3 is already cordoned" in driven.notice)


async def test_a_drain_shows_its_messages_and_failures(console: Open, fake: FakeBackend) -> None:
    fake.live.told = [
        Progress("evicting web-1"),
        Progress("web-2 is held by its budget", "warning"),
        Finished("1 pod could not be moved", 0, 1),
    ]
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("X")
        assert "▸ esc Cancel" in await form(driven)
        await driven.press("tab", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, OperationsScreen))
        view = driven.app.screen.query_one(LineView)
        await driven.until(lambda: "✖ 1 pod could not be moved" in text_of(view))
        assert "▲ web-2 is held by its budget" in text_of(view)
        await driven.press("escape")
        await back(driven)
        assert "✖" in text_of(driven.main.query_one("#notice", LineView))
        await driven.press("f7")
        await driven.until(lambda: isinstance(driven.app.screen, OperationsScreen))


def test_a_notice_names_the_object_of_an_operation_only_once() -> None:
    operation = Operation("Set the image: Deployment default/web", 0.0)
    assert operation.notice == "Set the image: Deployment default/web"
    operation.end("ready", "Deployment default/web: main nginx:1.29 → nginx:1.30", 1.0)
    assert operation.notice == "Set the image: Deployment default/web: main nginx:1.29 → nginx:1.30"
    operation.add_message("failed", "alpha: forbidden")
    assert operation.notice == "Set the image: Deployment default/web: alpha: forbidden"


async def test_a_refusal_or_an_unexpected_error_ends_the_operation(console: Open, fake: FakeBackend) -> None:
    fake.live.failures["perform"] = Refusal("forbidden", where="lab/alpha")
    async with console() as driven:
        await deployments(driven)
        await driven.press("+")
        await driven.until(lambda: driven.notice == "Add a replica: Deployment default/web: lab/alpha: forbidden")
        assert driven.main.operations.all[0].state == "failed"


# Permissions


async def test_a_missing_permission_is_reported_before_the_confirmation(console: Open, fake: FakeBackend) -> None:
    right = Right("delete", "pods", "", "", "default")
    fake.live.answers = {(ALPHA, right): "you may not delete pods in default"}
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.until(lambda: "(del) Delete" in driven.keys or "del Delete" not in driven.keys)
        await driven.press("delete")
        await driven.until(lambda: "you may not delete pods in default" in driven.notice)
        assert isinstance(driven.app.screen, MainScreen)


async def test_guardrails_dim_an_action_or_ask_for_the_name(console: Open, fake: FakeBackend) -> None:
    fake.live.rails = Guardrails((Guardrail(actions=("delete",), deny=True, reason="ask Ada"), Guardrail(confirm=True)))
    async with console() as driven:
        await driven.select("lab", "alpha")
        await command(driven, "deployments")
        await driven.until(lambda: "Rolling restart" in driven.keys)
        await driven.press("delete")
        await driven.until(lambda: "refuses this: ask Ada" in driven.notice)
        await driven.press("plus")
        assert "Type queue to continue" in await form(driven)
        await driven.press(*"queue", "enter")
        await driven.until(lambda: bool(fake.live.called("perform")))
        objects = fake.live.called("perform")[0][2]
        assert [target.confirmed for target in cast("tuple[Target, ...]", objects)] == ["queue"]


async def test_read_only_shows_a_badge_and_refuses_changes(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await deployments(driven)
        await driven.press("ctrl+r")
        await driven.until(lambda: "READ-ONLY" in text_of(driven.main.query_one("#header", LineView)))
        assert "lab" in fake.live.read_only_list
        await driven.press("+")
        await driven.until(lambda: "environment lab is read-only: switch that off first" in driven.notice)
        await driven.press("ctrl+r")
        await driven.until(lambda: "READ-ONLY" not in text_of(driven.main.query_one("#header", LineView)))
        assert not performed(fake)


async def test_read_only_applies_from_the_start(console: Open, fake: FakeBackend) -> None:
    fake.live.read_only_list = {"lab"}
    async with console() as driven:
        await driven.until(lambda: "READ-ONLY" in text_of(driven.main.query_one("#header", LineView)))
        await driven.press("D")
        await driven.until(lambda: "read-only" in driven.notice)


# Editing


def editor(monkeypatch: pytest.MonkeyPatch, *texts: str | None) -> list[str]:
    """Simulate an editor that saves these texts in turn (None: unchanged); returns the texts that it opened."""
    coming, seen = list(texts), list[str]()

    async def program(app: App[None], command: Sequence[str]) -> int:
        path = Path(command[-1])
        seen.append(path.read_text())
        text = coming.pop(0)
        if text is not None:
            path.write_text(text)
        return 0

    monkeypatch.setattr("tui.terminal.handover.run_program", program)
    return seen


async def test_an_object_is_edited_and_replaced(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen = editor(monkeypatch, "replicas: 3\n")
    fake.live.texts["yaml"] = "replicas: 2\n"
    fake.live.edits = Replaced("replicas: 3\n")
    async with console() as driven:
        await deployments(driven)
        await driven.press("e")
        await driven.until(lambda: driven.notice == "Deployment default/web updated")
        assert fake.live.called("replace")[0][2:] == ("replicas: 2\n", "replicas: 3\n")
        assert seen[0].startswith("# gondolier: Deployment default/web of lab/alpha")


async def test_an_error_of_the_server_is_shown_in_the_editor(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen = editor(monkeypatch, "replicas: many\n", None)
    fake.live.texts["yaml"] = "replicas: 2\n"
    fake.live.failures["replace"] = Refusal("line 1: replicas must be a number\nline 1: found many")
    async with console() as driven:
        await deployments(driven)
        await driven.press("e")
        await driven.until(lambda: "not changed" in driven.notice)
        lines = seen[1].splitlines()
        assert lines[0] == "# gondolier: line 4: replicas must be a number", "counted as the editor counts"
        assert lines[3] == "replicas: many"
        assert all(line.startswith("# gondolier: ") for line in lines[:3])


@pytest.mark.parametrize(("key", "last"), [("m", "merged\n"), ("e", "mine again\n"), ("escape", "mine\n")])
async def test_a_concurrent_change_shows_both_versions(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, key: str, last: str
) -> None:
    editor(monkeypatch, "mine\n", "mine again\n" if key == "e" else None)
    fake.live.texts["yaml"] = "base\n"
    fake.live.edits = EditConflict("base\n", "mine\n", "theirs\n", "merged\n", "ada changed it meanwhile")
    async with console() as driven:
        await deployments(driven)
        await driven.press("e")
        await driven.until(lambda: isinstance(driven.app.screen, ConflictScreen))
        words = text_of(driven.app.screen.query_one("#sides", LineView))
        assert "ada changed it meanwhile" in words
        assert "+theirs" in words
        assert "+mine" in words
        fake.live.edits = Replaced(last)
        await driven.press(key)
        await back(driven)
        await driven.until(lambda: fake.live.called("replace")[-1][-1] == last)


# Journal, port-forwards, pulse, gateway and etcd


def entry(number: int, action: str, subject: str, result: Result, **words: str) -> JournalEntry:
    """An action of ada; each entry is one minute later than the previous one."""
    began = NOON + 60 * number
    text, error, done = (words.get(name, "") for name in ("text", "error", "command"))
    return JournalEntry(number, began, began + 3, "ada", action, "lab", "alpha", subject, result, text, error, done)


def test_an_interrupted_entry_has_no_end_and_no_duration() -> None:
    left = replace(entry(1, "drain", "Node kube-2", "interrupted", error="its console ended"), ended=None)
    assert "Ended:        unknown\nResult:       interrupted" in entry_text(left)
    table = journal_table()
    took = next(column for column in table.columns if column.title == "TOOK")
    assert took.text(JournalRow(left), NOON + 9999) == ""
    assert took.text(JournalRow(replace(left, result="running")), NOON + 69) == "9.0 s"


async def test_the_journal_lists_filters_opens_copies_and_saves(console: Open, fake: FakeBackend) -> None:
    fake.live.entries = [
        entry(2, "drain", "Node kube-2", "failed", error="budget\nfull text", command="kubectl drain kube-2"),
        entry(1, "scale", "Deployment web", "succeeded", text="3 replicas"),
    ]
    async with console() as driven:
        await driven.press("J")
        await driven.until(lambda: isinstance(driven.app.screen, JournalScreen))
        lines = driven.app.screen.query_one(TableLines)
        await driven.until(lambda: "drain" in text_of(lines))
        assert text_of(lines).splitlines()[0].lstrip().startswith("✖")
        await driven.press("c")
        await driven.until(lambda: driven.app.clipboard == "kubectl drain kube-2")
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        text = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "full text" in text_of(text))
        await driven.press("escape", "slash", *"scale", "enter")
        await driven.until(lambda: fake.live.called("journal")[-1][1].text == "scale")  # type: ignore[attr-defined]
        await driven.press("S", "escape", "escape")
        await back(driven)


async def test_the_ports_of_an_object_are_suggested(console: Open, fake: FakeBackend) -> None:
    fake.live.port_list = [53, 9153]
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        asked = await opened_form(driven)
        await driven.until(lambda: bool(fake.live.called("ports")))
        assert asked.lines[0].text == ""
        fake.live.ports_told.set()
        await driven.until(lambda: asked.lines[0].text == "53")
        await driven.until(lambda: "ports: 53, 9153" in text_of(asked.query_one("#about", StripLine)))
        await driven.press("enter")
        await driven.until(lambda: bool(fake.live.called("forward")))
        assert fake.live.called("forward")[0][2:] == (53, 0)


async def test_a_suggestion_never_replaces_typed_text_and_its_absence_is_reported(
    console: Open, fake: FakeBackend
) -> None:
    fake.live.port_list = [53]
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        asked = await opened_form(driven)
        await driven.press("8", "backspace")
        fake.live.ports_told.set()
        await driven.until(lambda: asked.lines[0].field.text == "53")
        assert asked.lines[0].text == ""
        await driven.press("escape")
        await back(driven)
        fake.live.failures["ports"] = Trouble("it is gone")
        await driven.press("F")
        again = await opened_form(driven)
        await driven.until(lambda: "cannot list the ports: it is gone" in text_of(again.query_one("#about", StripLine)))
        await driven.press("escape")
        await back(driven)


async def test_a_port_forward_is_started_listed_and_stopped(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        await form(driven)
        await driven.press(*"80", "enter")
        await driven.until(lambda: "forwarding http://127.0.0.1:40001 to coredns" in driven.notice)
        await command(driven, "forwards")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen))
        lines = driven.app.screen.query_one(TableLines)
        await driven.until(lambda: "127.0.0.1:40001" in text_of(lines))
        await driven.press("c", "K")
        await driven.until(lambda: fake.live.called("stop_forward") == [("stop_forward", 1)])
        await driven.until(lambda: "no port-forwards" in text_of(lines))
        assert driven.app.clipboard == "http://127.0.0.1:40001"
        await driven.press("escape", "escape")
        await back(driven)


async def test_the_pulse_summarizes_all_clusters(console: Open, fake: FakeBackend) -> None:
    points = (UsagePoint(NOON, 0.5, 1024**3),)
    fake.live.views["usage"] = Usage(True, nodes={"kube-2": points, "kube-3": points})
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("3")
        await driven.until(lambda: bool(driven.main.shared.usages))
        await driven.press("f6")
        await driven.until(lambda: isinstance(driven.app.screen, PulseScreen))
        view = driven.app.screen.query_one("#pulse", LineView)
        await driven.until(lambda: "✖ 1" in text_of(view) and "BackOff, restarting" in text_of(view))
        words = text_of(view)
        assert "5/5 nodes" in words
        assert ":39 Pod queue-7d9c5b-m4rtl: BackOff" in words, "with the time of day"
        assert "1.0" in words
        assert "queue: Available, queue-0 restarts: OOMKilled" in words
        await driven.press("escape")
        await back(driven)


GATEWAY = GatewayView(
    "gateway-1", "3.0.11", 7200, 12, 4000, 3,
    (ProxyView("web-site-80", "0.0.0.0:80", "default/web-site", "OPEN", 4, 9, 4000, 120, 2, 7, 2048, 10_000_000,
               (ServerView("web-1", "10.1.2.3:80", "UP", "L4OK", 4, 120, 2048, 4096, 90),)),),
    (PublicationView("default/web-site", 80, "TCP", 80, "served"),),
    "web-site added", NOON - 60, False, "", NOON,
)  # fmt: skip

ETCD = EtcdView(
    (MemberView("a", "kube-1", "https://10.7.0.11:2379", False, True, "3.6.14", 2**24, 2**23, 812, 3, 0.002),),
    ("NOSPACE on kube-1",), 1, 0, NOON,
)  # fmt: skip


@pytest.mark.parametrize("line", [("gateways", "gateway-1"), ("gateways",)])
async def test_the_state_of_a_gateway_is_shown(console: Open, fake: FakeBackend, line: tuple[str, ...]) -> None:
    fake.live.views["gateway"] = GATEWAY
    async with console() as driven:
        await driven.select("lab", "alpha", *line)
        await driven.press("v")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "web-site added" in text_of(view))
        words = text_of(view)
        assert "UP L4OK" in words
        assert "last valid configuration in use" in words
        assert "default/web-site" in words


async def test_the_state_of_etcd_is_shown(console: Open, fake: FakeBackend) -> None:
    fake.live.views["etcd"] = ETCD
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("v")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "NOSPACE on kube-1" in text_of(view))
        assert "leader" in text_of(view)
        assert "2 ms" in text_of(view)


# The terminal


async def test_ssh_runs_the_command_from_the_core(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    ran: list[Sequence[str]] = []

    async def program(app: App[None], command: Sequence[str]) -> int:
        ran.append(command)
        return 0

    monkeypatch.setattr("tui.actions.show.run_program", program)
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("s")
        await driven.until(lambda: ran == [["ssh", "kube-2"]])
        await driven.until(lambda: driven.notice == "SSH to kube-2 ended with exit code 0")


async def test_only_one_program_at_a_time_uses_the_terminal(console: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    async with console() as driven:
        monkeypatch.setattr(driven.app, "suspend", nullcontext)
        with hand_over_terminal(driven.app, "open a terminal"):
            await driven.select(*KUBE_2)
            await driven.press("s")
            await driven.until(lambda: "another program is already using the terminal" in driven.notice)
        assert await run_program(driven.app, ["true"]) == 0


async def test_the_console_comes_back_after_a_session_that_failed(
    console: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    states: list[str] = []

    @contextmanager
    def suspend() -> Iterator[None]:
        """As Textual's own: without a `finally`."""
        states.append("suspended")
        yield
        states.append("resumed")

    async with console() as driven:
        monkeypatch.setattr(driven.app, "suspend", suspend)
        with pytest.raises(Trouble, match="lost"), hand_over_terminal(driven.app, "open a terminal"):
            raise Trouble("the connection was lost")
        assert states == ["suspended", "resumed"]


async def test_a_console_without_a_terminal_shows_the_command_to_run(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("s")
        await driven.until(lambda: "run it yourself: ssh kube-2" in driven.notice)
        await driven.select("lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.press("s")
        await driven.until(lambda: "the console does not run in a terminal" in driven.notice)


async def test_an_error_while_listing_clusters_is_reported(console: Open, fake: FakeBackend) -> None:
    async def broken() -> list[object]:
        raise Trouble("the store is locked")

    fake.live.clusters = broken  # type: ignore[method-assign,assignment]
    async with console() as driven:
        await driven.until(lambda: driven.notice == "cannot list the clusters: the store is locked")
        assert not driven.app.screen.query(Answer)


async def test_a_container_without_a_shell_gets_a_debug_container_with_one_key(
    console: Open, fake: FakeBackend
) -> None:
    fake.live.failures["shell"] = NoShell("the image of this container has no shell")
    async with console() as driven:
        await driven.select("lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.press("s")
        assert "the image of this container has no shell" in await form(driven)
        await driven.press("enter")
        await driven.until(lambda: [call[0] for call in fake.debugging.calls] == ["debug", "end_debug"])


async def test_what_one_may_do_is_listed_or_answered(console: Open, fake: FakeBackend) -> None:
    rules = (AccessRule("deployments.apps", ("get", "list")), AccessRule("pods", ("*",), ("web",)))
    fake.live.access = AccessRules(rules, "a webhook did not answer")
    fake.live.kind_list = [POD]
    fake.live.answers = {(ALPHA, Right("delete", "pods", namespace="shop")): "you may not delete pods"}
    async with console() as driven:
        await driven.select("lab", "alpha")
        await command(driven, "can-i shop")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        await driven.until(lambda: "everything (only web)" in text_of(driven.app.screen.query_one("#text", LineView)))
        told = text_of(driven.app.screen.query_one("#text", LineView))
        assert "More may be allowed: a webhook did not answer" in told
        assert "deployments.apps  get list" in told
        await driven.press("escape")
        await command(driven, "can-i shop delete pods")
        await driven.until(lambda: driven.notice == "you may not delete pods")
        await command(driven, "can-i shop get po")
        await driven.until(lambda: driven.notice == "yes, you may get po in shop")
