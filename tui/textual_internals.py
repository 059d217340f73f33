"""Everything that the console needs of Textual and that has no public interface.

No other module may use a private name of Textual. `tests/tui/test_textual_internals.py` enforces that and fails if one
of these names moves; `pyproject.toml` bounds Textual to the tested minor version.
"""

from __future__ import annotations

from collections.abc import Iterable
from io import TextIOWrapper
from traceback import format_exc
from typing import Any

from rich.text import Text
from textual._compositor import Compositor, CompositorMap, ReflowResult
from textual._xterm_parser import XTermParser
from textual.app import App
from textual.binding import Binding, BindingsMap
from textual.dom import DOMNode
from textual.drivers.linux_driver import LinuxDriver
from textual.geometry import Size
from textual.message import Message
from textual.screen import Screen, ScreenResultType
from textual.strip import Strip
from textual.timer import Timer, TimerCallback
from textual.widget import Widget

from core.support.cleaning import clean_line

# Bindings


def bindings_of(node: DOMNode) -> BindingsMap:
    """The modifiable bindings of one widget or screen; `App.bind` would bind a key on every screen."""
    return node._bindings


def is_bound(screen: Screen[Any], key: str) -> bool:
    """Whether the key has a binding here; `Screen.active_bindings` omits those that `check_action` hides."""
    return any(key in bindings.key_to_bindings for _, bindings in screen._modal_binding_chain)


def bindings_in(screen: Screen[Any]) -> list[Binding]:
    """The bindings of the focused widget and its parents, also those that `check_action` hides."""
    maps = (bindings.key_to_bindings for _, bindings in screen._modal_binding_chain)
    return [binding for by_key in maps for same_key in by_key.values() for binding in same_key]


def inherits_bindings(cls: type) -> bool:
    """Whether a class was declared without `inherit_bindings=False`."""
    return not issubclass(cls, DOMNode) or cls._inherit_bindings


# Painting


def update_scrollbars(widget: Widget) -> None:
    """Adapt the scroll bars to the virtual size; the public way is a layout of the whole screen."""
    widget._scroll_update(widget.virtual_size)


def render_screen(screen: Screen[Any]) -> list[Strip]:
    """The lines of a screen with all its widgets, which Textual exposes only as an SVG."""
    compositor = screen._compositor
    return [Strip.join(chops.values()) for chops in compositor._render_chops(compositor.size.region, lambda y: True)]


class _ComparingCompositor(Compositor):
    """Compares each layout with the previous one, to find what has to be painted.

    Textual compares it with a map that a question for a widget's size may have renewed meanwhile, and then misses
    what has appeared or moved (Textual 8.2, `Compositor.full_map` and `reflow`).
    """

    _previous_layout: CompositorMap | None = None

    def reflow(self, parent: Widget, size: Size) -> ReflowResult:
        self._full_map = self._previous_layout or {}
        result = super().reflow(parent, size)
        self._previous_layout = self._full_map
        return result

    def clear(self) -> None:
        super().clear()
        self._previous_layout = None


class ConsoleScreen(Screen[ScreenResultType], inherit_bindings=False):
    """The base class of all screens, which paints every change of the layout."""

    def __init__(self, name: str | None = None, id: str | None = None, classes: str | None = None) -> None:
        super().__init__(name, id, classes)
        self._compositor = _ComparingCompositor()


class HoldableScreen(ConsoleScreen[None], inherit_bindings=False):
    """A screen that can skip frames; in `App.batch_update`, Textual still paints after a layout and discards that."""

    holds_frames = False
    """While this is set, widgets are laid out but not painted."""

    def replace_focus(self, leaving: Widget) -> None:
        """Move the focus from a widget that is hidden or removed; Textual takes any neighbour, or none."""
        super()._reset_focus(leaving)

    def _reset_focus(self, widget: Widget, avoiding: list[Widget] | None = None) -> None:
        if self.focused is widget and self.app.is_running and self.display:
            self.replace_focus(widget)
        else:
            super()._reset_focus(widget, avoiding)

    def release_frames(self) -> None:
        """Lay out and paint what has changed meanwhile, now and as one frame."""
        if self.holds_frames:
            self._on_timer_update()
            self.holds_frames = False
            self._compositor_refresh()

    def _compositor_refresh(self) -> None:
        if not (self.holds_frames or self.app._batch_count):
            super()._compositor_refresh()
            return
        # The compositor keeps the dirty widgets' regions for the next frame.
        self._compositor.update_widgets(self._dirty_widgets)
        self._dirty_widgets.clear()


# Timers


def start_timer(
    node: DOMNode, delay: float, callback: TimerCallback | None = None, *, name: str | None = None, pause: bool = False
) -> Timer:
    """Like `set_timer`, whose timer never fires if the delay passes while it starts (Textual 8.2, `Timer._run`)."""
    # Paused, because from Python 3.12 on Textual starts tasks eagerly.
    timer = DOMNode.set_timer(node, delay, callback, name=name, pause=True)
    timer._skip = False
    if not pause:
        timer.resume()
    return timer


# Crashes


class DiscreetApp(App[None], inherit_bindings=False):
    """Reports a crash without the local variables that Textual adds, which may hold passphrases and Secrets."""

    def _fatal_error(self) -> None:
        from core.support.redact import redact

        self.panic(Text("\n".join(map(clean_line, redact(format_exc()).splitlines()))))


# Input and drivers


def write_to_terminal(app: App[Any], sequence: str) -> None:
    """Send an escape sequence for which Textual has no method."""
    if app._driver is not None:
        app._driver.write(sequence)


class InputParser(XTermParser):
    """Textual's parser of terminal input, which can be made to stop waiting."""

    def end_sequence(self) -> Iterable[Message]:
        """Stop waiting for the rest of an escape sequence, and yield the keys received so far."""
        if self._timeout_time is not None:
            self._timeout_time = 0.0
            yield from self.tick()


def set_web_parser(parser: type[InputParser]) -> None:
    """Make Textual's web driver use this parser; it has no parameter for one."""
    from textual.drivers import web_driver

    web_driver.XTermParser = parser  # type: ignore[attr-defined]


class TerminalDriver(LinuxDriver):
    """Textual's terminal driver, which needs no handler for SIGCONT and can draw on any file."""

    def draw_on(self, file: TextIOWrapper | None) -> None:
        """Use this file instead of standard error; call it before the driver starts."""
        self._file = file

    def _sigtstp_application(self, *_: object) -> None:
        """Release the terminal while the process is stopped; Textual's handler returns when it is continued."""
        super()._sigtstp_application()
        if self._auto_restart:
            self.resume_application_mode()
