"""Textual's private names are used in one module only, and each still does what that module expects."""

from __future__ import annotations

import ast
import asyncio
import importlib
import inspect
import io
import pkgutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any, ClassVar

import pytest
from rich.segment import Segment
from textual.app import App, ComposeResult
from textual.binding import BindingType
from textual.drivers import web_driver
from textual.events import Key
from textual.geometry import Size
from textual.reactive import Reactive
from textual.screen import ModalScreen, Screen
from textual.scroll_view import ScrollView
from textual.strip import Strip
from textual.widgets import Static

import tui
from tui import textual_internals
from tui.key_names import key_name
from tui.textual_internals import (
    ConsoleScreen,
    HoldableScreen,
    InputParser,
    TerminalDriver,
    bindings_of,
    inherits_bindings,
    is_bound,
    render_screen,
    set_web_parser,
    update_scrollbars,
)
from tui.widgets.dialog import StackedScreen

# No other module


def test_no_other_module_uses_a_private_name_of_another_object() -> None:
    root = Path(tui.__path__[0])
    rules = ["--isolated", "--no-cache", "--preview", "--select", "SLF001,PLC2701", "--ignore-noqa"]
    command = [sys.executable, "-m", "ruff", "check", *rules, "--output-format", "concise", "--quiet", root.name]
    report = subprocess.run(command, cwd=root.parent, capture_output=True, text=True, check=False).stdout
    paths = {line.partition(":")[0] for line in report.splitlines()}
    assert paths == {"tui/textual_internals.py", "tui/terminal/asyncio_internals.py"}, report


def console_classes() -> Iterator[type]:
    """The classes of all modules of the console."""
    for module in pkgutil.walk_packages(tui.__path__, "tui."):
        if module.name != "tui.__main__":
            members = vars(importlib.import_module(module.name)).values()
            yield from (cls for cls in members if isinstance(cls, type) and cls.__module__ == module.name)


@cache
def private_members(cls: type) -> set[str]:
    """The private methods and attributes that the source of a class defines or uses on `self`."""
    definition = ast.parse(inspect.getsource(cls)).body[0]
    assert isinstance(definition, ast.ClassDef)
    names = {node.name for node in definition.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    names |= {ast.unparse(node.target) for node in definition.body if isinstance(node, ast.AnnAssign)}
    names |= {ast.unparse(node.targets[0]) for node in definition.body if isinstance(node, ast.Assign)}
    attributes = (node for node in ast.walk(definition) if isinstance(node, ast.Attribute))
    names |= {node.attr for node in attributes if isinstance(node.value, ast.Name) and node.value.id == "self"}
    return {name for name in names if name.startswith("_") and not name.startswith("__")}


def test_no_other_class_uses_or_overrides_a_private_member_of_textual() -> None:
    """Also by accident: a new version of Textual may choose a name that a widget has already."""
    shared_names = {
        f"{cls.__module__}.{cls.__name__}.{name}"
        for cls in console_classes()
        for base in cls.__mro__
        if base.__module__.startswith("textual")
        for name in private_members(cls) & private_members(base)
    }
    assert shared_names == {
        f"{textual_internals.__name__}.{name}"
        for name in (
            "_ComparingCompositor._full_map",
            "ConsoleScreen._compositor",
            "DiscreetApp._fatal_error",
            "HoldableScreen._compositor",
            "HoldableScreen._compositor_refresh",
            "HoldableScreen._dirty_widgets",
            "HoldableScreen._on_timer_update",
            "HoldableScreen._reset_focus",
            "InputParser._timeout_time",
            "TerminalDriver._auto_restart",
            "TerminalDriver._file",
            "TerminalDriver._sigtstp_application",
        )
    }


# Bindings and painting


class Lines(ScrollView, can_focus=True, inherit_bindings=False):
    """A view whose size changes without a layout, like the console's own."""

    BINDINGS: ClassVar[list[BindingType]] = [("x", "hidden")]
    DEFAULT_CSS = "Lines { height: 4; border: ascii red; }"
    virtual_size = Reactive(Size(0, 0), repaint=False)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        return action != "hidden"


class Sample(App[None]):
    def compose(self) -> ComposeResult:
        yield Lines()


async def test_the_bindings_of_one_screen_can_be_read_and_extended() -> None:
    app = Sample()
    async with app.run_test():
        assert list(bindings_of(app.query_one(Lines)).key_to_bindings) == ["x"]
        bindings_of(app.screen).bind("f9", "app.bell")
        assert app.screen.active_bindings["f9"].node is app.screen


async def test_a_hidden_binding_is_bound_but_none_behind_a_modal_screen() -> None:
    app = Sample()
    async with app.run_test():
        app.bind("y", "bell")
        app.screen.set_focus(app.query_one(Lines))
        assert [is_bound(app.screen, key) for key in "xyz"] == [True, True, False]
        await app.push_screen(ModalScreen())
        assert not is_bound(app.screen, "y")


def test_a_class_tells_whether_it_inherits_bindings() -> None:
    assert [inherits_bindings(cls) for cls in (Lines, Sample, object)] == [False, True, True]


async def test_scroll_bars_follow_the_virtual_size_without_a_layout() -> None:
    app = Sample()
    async with app.run_test():
        lines = app.query_one(Lines)
        lines.virtual_size = Size(1, 100)
        update_scrollbars(lines)
        assert lines.show_vertical_scrollbar
        assert lines.vertical_scrollbar.window_virtual_size == 100


async def test_a_covered_screen_is_rendered_with_its_widgets() -> None:
    app = Sample()
    async with app.run_test(size=(8, 5)):
        covered = app.screen
        await app.push_screen(ModalScreen())
        lines = [strip.text for strip in render_screen(covered)]
        assert (lines[0], lines[3:]) == ("+------+", ["+------+", " " * 8])


async def test_what_changes_while_frames_are_held_is_painted_as_one(monkeypatch: pytest.MonkeyPatch) -> None:
    app, screen, first, frames = Sample(), HoldableScreen(), Static("old"), list[Any]()
    async with app.run_test() as pilot:
        await app.push_screen(screen)
        await screen.mount(first)
        await pilot.pause()
        monkeypatch.setattr(app, "_display", lambda _, frame: frames.append(frame))
        screen.holds_frames = True
        first.update("changed")
        await screen.mount(Static("added"))
        await pilot.pause()
        with app.batch_update():
            screen.release_frames()
        assert not frames, "Textual would discard it"
        screen.holds_frames = True
        screen.release_frames()
        [text] = (frame.render_segments(app.console) for frame in frames)
        assert "changed" in text
        assert "added" in text


def test_every_screen_is_a_console_screen() -> None:
    assert [cls for cls in console_classes() if issubclass(cls, Screen) and not issubclass(cls, ConsoleScreen)] == []


class Greeting(ScrollView):
    """A line that is hidden at first, like the console's notices."""

    DEFAULT_CSS = "Greeting { display: none; height: 1; }"

    def render_line(self, y: int) -> Strip:
        return Strip([Segment("hello", self.rich_style)]).adjust_cell_length(self.size.width, self.rich_style)


@pytest.mark.parametrize("base", [HoldableScreen, StackedScreen])
async def test_a_widget_that_is_measured_before_its_layout_is_painted(
    base: type[Screen[None]], monkeypatch: pytest.MonkeyPatch
) -> None:
    app, screen, greeting, frames = Sample(), base(), Greeting(), list[Any]()
    async with app.run_test() as pilot:
        await app.push_screen(screen)
        await screen.mount(Static("above"), greeting)
        await pilot.pause()
        monkeypatch.setattr(app, "_display", lambda _, frame: frames.append(frame))
        # As after any change of a hidden widget: Textual arranges all widgets at the next question for a size.
        screen._compositor.update_widgets({greeting})
        greeting.display = True
        assert greeting.size.height == 1
        async with asyncio.timeout(10):
            while not any("hello" in frame.render_segments(app.console) for frame in frames if frame):
                await pilot.pause()


def test_characters_have_the_names_that_the_parser_reports() -> None:
    characters = [chr(code) for code in range(32, 127)]
    keys = [event.key for event in InputParser().feed("".join(characters)) if isinstance(event, Key)]
    assert [key_name(character) for character in characters] == keys


# Input and drivers


def test_the_parser_stops_waiting_on_request() -> None:
    parser = InputParser()
    assert list(parser.feed("\x1b")) == []
    assert [event.key for event in parser.end_sequence() if isinstance(event, Key)] == ["escape"]


def test_the_web_driver_creates_its_parser_by_the_replaced_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(web_driver, "XTermParser", None)
    set_web_parser(InputParser)
    assert vars(web_driver)["XTermParser"] is InputParser
    assert "XTermParser" in web_driver.WebDriver.run_input_thread.__code__.co_names


@pytest.fixture
def handlers(monkeypatch: pytest.MonkeyPatch) -> dict[int, Any]:
    """The signal handlers that a driver installs, which must not be those of the test runner."""
    installed: dict[int, Any] = {}
    monkeypatch.setattr("signal.signal", installed.__setitem__)
    return installed


async def test_the_driver_resumes_after_sigtstp_unless_it_is_suspended_on_purpose(
    handlers: dict[int, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    driver, calls = TerminalDriver(None), list[object]()
    monkeypatch.setattr("os.kill", lambda pid, number: calls.append(number))
    monkeypatch.setattr(driver, "suspend_application_mode", lambda: calls.append("suspend"))
    monkeypatch.setattr(driver, "resume_application_mode", lambda: calls.append("resume"))
    handlers[signal.SIGTSTP]()
    with driver.no_automatic_restart():
        handlers[signal.SIGTSTP]()
    assert calls == ["suspend", signal.SIGSTOP, "resume", signal.SIGSTOP]


async def test_the_driver_draws_on_the_chosen_file(handlers: dict[int, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    def start_writer(file: object) -> None:
        raise LookupError(file)

    driver, file = TerminalDriver(None), io.TextIOWrapper(io.BytesIO())
    driver.draw_on(file)
    monkeypatch.setattr("os.isatty", lambda descriptor: False)
    monkeypatch.setattr("textual.drivers.linux_driver.WriterThread", start_writer)
    with pytest.raises(LookupError) as raised:
        driver.start_application_mode()
    assert raised.value.args == (file,)
