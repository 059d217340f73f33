"""Which command a key runs, and what the command gets."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.api.objects import Target
from core.cli.k9s.names import key_of
from core.kube.tables.kinds import POD
from tests.tui.actions.user_commands import on_a_pod
from tests.tui.driving import Driven, dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA
from tests.tui.screens import run_command
from tests.tui.snapshots import screen_text
from tui.actions.command_keys import CommandKeys, check_commands
from tui.app import GondolierApp
from tui.dialogs.ask import AskScreen
from tui.dialogs.palette import PaletteScreen
from tui.dialogs.text import TextScreen
from tui.keymap import bindings, with_keys
from tui.main.help_screen import HelpScreen
from tui.main.key_line import KeyLine
from tui.main.main_screen import MainScreen
from tui.objects.object_lines import ObjectLines
from tui.objects.objects_tab import ObjectsTab
from tui.state.keymaps import KEYMAPS, base_keys
from tui.themes.command_settings import UserCommand
from tui.widgets.line_view import LineView

ACTIVE = (GondolierApp, MainScreen, ObjectsTab, ObjectLines)


def command(key: str, echo: str, more: str = "", title: str = "Mine") -> str:
    return f'[[commands]]\nkey = "{key}"\ntitle = "{title}"\nrun = \'echo "{echo}"\'\nbackground = true\n{more}\n'


async def output(driven: Driven, *keys: str) -> str:
    """What the command that these keys start prints."""
    calls = len(driven.fake.live.called("program"))
    await driven.press(*keys)
    await driven.until(lambda: len(driven.fake.live.called("program")) > calls and "exit code" in driven.notice)
    return driven.notice.partition(": ")[2]


async def show(driven: Driven, kind: str) -> None:
    await run_command(driven, kind)
    await driven.until(lambda: any(target.kind.resource == kind for target in driven.main.chosen or ()))


async def test_a_key_serves_several_kinds_and_a_title_several_keys(fake: FakeBackend, tmp_path: Path) -> None:
    settings = (
        command("f9", "any") + command("f9", "pod", 'kinds = ["po"]') + command("f9", "node", 'kinds = ["nodes"]')
    )
    async with on_a_pod(fake, tmp_path, settings + command("f11", "f11", 'kinds = ["pods"]')) as driven:
        assert [await output(driven, key) for key in ("f9", "f11")] == ["pod", "f11"]
        await show(driven, "nodes")
        assert await output(driven, "f9") == "node"
        await driven.press("f11")
        await driven.until(lambda: driven.notice == "Mine: this command is for pods, not for nodes")
        await show(driven, "deployments")
        assert await output(driven, "f9") == "any"


async def test_a_key_of_an_action_for_other_kinds_is_free(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(fake, tmp_path, command("X", "mine")) as driven:
        assert await output(driven, "X") == "mine"
        await show(driven, "nodes")
        await driven.press("X")
        await driven.until(lambda: isinstance(driven.app.screen, AskScreen))
        assert "Drain" in driven.app.screen.question.title


@pytest.mark.parametrize("keymap", KEYMAPS)
async def test_override_takes_a_key_on_its_kinds_only(fake: FakeBackend, tmp_path: Path, keymap: str) -> None:
    keys = ("d", "g", "w", "b", "!", "ctrl+f")
    settings = "".join(command(key, key, 'kinds = ["pods"]\noverride = true', f"Own {key}") for key in keys)
    async with on_a_pod(fake, tmp_path, f'keymap = "{keymap}"\n{settings}') as driven:
        await driven.resize(250, 30)
        assert [await output(driven, key) for key in keys] == list(keys)
        hints = text_of(driven.main.query_one(KeyLine))
        assert ("d Own d" in hints, "d Describe" in hints) == (True, False)
        await driven.press("slash", "d", "g", "ctrl+f", "escape")
        await show(driven, "nodes")
        await driven.press("d")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        assert len(fake.live.called("program")) == len(keys)


async def test_a_command_without_its_key_is_in_the_help_and_the_palette(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(
        fake, tmp_path, command("f9", "1", title="First") + command("f9", "2", title="Zweit")
    ) as driven:
        await driven.press("question_mark")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        lines = [line.split() for line in text_of(driven.app.screen.query_one(LineView)).splitlines()]
        assert lines[lines.index(["Your", "commands"]) + 1 :][:2] == [["f9", "First"], ["ctrl+p", "Zweit"]]
        await driven.press("escape", "ctrl+p", *"Zweit")
        await driven.until(lambda: "Zweit" in only_entry(driven))
        assert await output(driven, "enter") == "2"


def only_entry(driven: Driven) -> str:
    assert isinstance(driven.app.screen, PaletteScreen)
    options = driven.app.screen.entries
    return options[0].title if len(options) == 1 else ""


async def test_a_command_gets_the_columns_and_the_filter(fake: FakeBackend, tmp_path: Path) -> None:
    settings = command("f9", "$COL_STATUS ${COL_IMAGES} $FILTER [$POD]") + command("f10", "$COL_QOS")
    async with on_a_pod(fake, tmp_path, settings) as driven:
        name = (driven.main.chosen or ())[0].name
        assert await output(driven, "f9") == f"Running nginx:1.29 {name} []"
        await driven.press("slash", *"core", "enter")
        assert await output(driven, "f9") == "Running nginx:1.29 core []"
        await driven.press("f10")
        await driven.until(lambda: "this table has no column for $COL_QOS – available: COL_NAME" in driven.notice)


async def test_a_command_for_containers_gets_one_of_the_pod(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(fake, tmp_path, command("f9", "$POD $NAME $COL_IMAGE", 'kinds = ["containers"]')) as driven:
        assert await output(driven, "f9") == f"{(driven.main.chosen or ())[0].name} site nginx:1.29"


def test_a_command_for_containers_overrides_a_key_on_a_container_but_not_on_its_pod() -> None:
    dive, logs = (UserCommand(key, key, "true", kinds=("containers",), override=True) for key in "dL")
    of_pod = UserCommand("L", "pod", "true", kinds=("pods",))
    keys = CommandKeys([dive, of_pod, logs], taken={"d"})
    assert keys.by_key(Target(ALPHA, POD, "web"), ()) == {"L": of_pod}
    assert keys.by_key(Target(ALPHA, POD, "web", container="site"), ()) == {"d": dive, "L": logs}


INPUTS = """confirm = true
inputs = [
    { name = "size", label = "New size" },
    { name = "count", type = "number", default = 1.5 },
    { name = "force", type = "flag" },
    { name = "os", type = "choice", choices = ["a", "b"], default = "a" },
    { name = "note", optional = true },
]"""


async def test_inputs_are_asked_for_checked_and_confirmed(fake: FakeBackend, tmp_path: Path) -> None:
    settings = command("f9", "$INPUT_SIZE $INPUT_COUNT $INPUT_FORCE $INPUT_OS [$INPUT_NOTE]", INPUTS)
    async with on_a_pod(fake, tmp_path, settings) as driven:
        await driven.press("f9", "escape", "f9", "enter")
        assert isinstance(driven.app.screen, AskScreen), "the size is required"
        await driven.press(*"$(id)", "down", "end", "x", "enter")
        assert isinstance(driven.app.screen, AskScreen), "1.5x is no number"
        await driven.press("backspace", "down", "space", "down", "space", "enter")
        assert "INPUT_SIZE=$(id)" in await dialog(driven)
        assert not fake.live.called("program")
        assert await output(driven, "y") == "$(id) 1.5 true b []"


async def test_a_long_script_leaves_room_for_the_object_in_its_question(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(fake, tmp_path, command("f9", "word " * 400, "confirm = true")) as driven:
        await driven.resize(80, 24)
        await driven.press("f9")
        await dialog(driven)
        await driven.until(lambda: {"lab/alpha", "Cancel"} <= set(screen_text(driven.app).split()))
        assert "lab/alpha   Pod kube-system/" in screen_text(driven.app)


async def test_a_view_can_name_the_selected_object(fake: FakeBackend, tmp_path: Path) -> None:
    settings = '[[commands]]\nkey = "!"\ntitle = "Here"\nview = "deployments ${NAMESPACE}"\noverride = true'
    async with on_a_pod(fake, tmp_path, settings) as driven:
        namespace = (driven.main.chosen or ())[0].namespace
        await driven.press("!")
        await driven.until(lambda: getattr(driven.main.view, "command", "").startswith(f"deployments {namespace} "))


@pytest.mark.parametrize("keymap", KEYMAPS)
def test_the_console_binds_every_key_that_the_import_from_k9s_writes(keymap: str) -> None:
    letters = "abcdefghijklmnopqrstuvwxyz"
    shortcuts = [*letters, *"0123456789", "Space", "F1", "F12", "PgUp", *(f"Shift-{name}" for name in f"{letters}0189")]
    shortcuts += [f"Ctrl-{letter}" for letter in letters if letter not in "chimpq"]
    commands = [UserCommand(key_of(name), name, "true", override=True) for name in shortcuts]
    keys = base_keys(keymap, (command.key for command in commands))
    assert check_commands(commands, with_keys(bindings(), keys), ACTIVE)[1] == []


@pytest.mark.parametrize("key", ["ctrl+x", "ctrl+z", "$"])
def test_a_key_that_was_free_in_the_last_release_stays_with_the_users_command(key: str) -> None:
    bound = with_keys(bindings(), base_keys("default", [key]))
    assert check_commands([UserCommand(key, "Mine", view="pods")], bound, ACTIVE)[1] == []


def test_keys_that_the_console_needs_are_refused() -> None:
    commands = [UserCommand(key, "Mine", "true", override=True) for key in (":", "escape", "ctrl+p", "Ctrl-X")]
    keys, errors = check_commands([*commands, UserCommand("D", "View", view="pods")], bindings(), ACTIVE)
    assert not keys.commands
    assert ["override = true" in error for error in errors] == [False, False, False, False, True]
