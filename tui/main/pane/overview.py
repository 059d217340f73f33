"""The widgets that show the overview of the selected line: the pane's first tab, and its gist below a lone tree."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.line_view import LineView
from tui.widgets.strip_line import StripLine
from tui.widgets.text import EMPTY, Line, Span, wrap_text

if TYPE_CHECKING:
    from tui.main.pane.readings import Readings
    from tui.main.pane.sheet import Sheet


class Glance(StripLine):
    """A short form of the overview, which the main screen shows when the pane does not fit beside the tree."""

    DEFAULT_CSS = "Glance { display: none; height: 5; max-height: 30%; padding: 0 1; }"

    def on_show(self) -> None:
        self.screen.query_one(Overview).update()


class Overview(LineView):
    """Shows the selected line here and in the glance; its modules are imported once there is a line to show."""

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared.glyphs, id="overview")
        self._shared = shared
        self._line: TreeLine | None = None
        self._loaded = False
        self._readings: Readings | None = None

    def show_line(self, line: TreeLine | None, loaded: bool) -> None:
        """Show this line; without one, how to start, if the environments are `loaded`."""
        if self.scroll_offset.y and (line and line.key) != (self._line and self._line.key):
            self.scroll_home(animate=False)
        self._line, self._loaded = line, loaded
        self.update()

    def update(self) -> None:
        """Show what is known now; nothing is read or composed while neither widget is visible."""
        glance, line = self.screen.get_widget_by_id("glance", Glance), self._line
        is_visible = self.display or (self.screen.has_class("-narrow") and not self.screen.has_class("-pane"))
        if self._readings is not None and not (is_visible and line is not None and line.has_document):
            self._readings.follow(self, self.update, None)
        # At the start, a context's table is about to replace this tab, and its rows must not wait for these modules.
        if line is None or (not self._loaded and line.state in ("unknown", "working")):
            self.show(lambda width: start_lines(self._loaded, width))
            glance.show_lines([])
        elif is_visible:
            from tui.main.pane.sheet import glance_lines, sheet_lines

            sheet = self._sheet(line)
            self.show(lambda width: sheet_lines(sheet, width, self.glyphs))
            glance.show(lambda width: glance_lines(sheet, width, self.glyphs))

    def _sheet(self, line: TreeLine) -> Sheet:
        if line.has_document:
            from tui.main.pane.environment_overview import environment_overview
            from tui.main.pane.readings import Readings

            self._readings = self._readings or Readings(self._shared.backend())
            self._readings.follow(self, self.update, line)
            return environment_overview(line, self._readings, self._shared)
        from tui.main.pane.context_overview import context_overview, group_overview

        context = self._shared.contexts.get(line.cluster) if line.cluster is not None else None
        return context_overview(line, context, self._shared) if context else group_overview(line, self._shared.contexts)


def title_of(line: TreeLine) -> str:
    """The pane's title: the selected item's name and kind. A context's name is left to the header."""
    if not line.has_document:
        return "Context" if line.kind == "context" else f"{line.name}   {line.kind}"
    if line.component is None:
        return f"{line.title}   environment"
    if line.fault is not None:
        return f"{line.name}   {line.noun}"
    if line.is_component:
        return f"{line.title}   {line.noun}"
    if line.instance:
        return f"{line.title}   {line.noun} of {line.key[-2]}"
    role = f"   {line.node.role_names.replace('-', ' ')}" if line.node is not None else ""
    return f"{line.title}{role} of {line.component.name}"


def start_lines(loaded: bool, width: int) -> list[Line]:
    """The text of the pane while there are no environments."""
    if not loaded:
        return [EMPTY, (Span("loading environments", "dim"),)]
    text = "No environments yet. Create one in a form with `:new`, or write a document and deploy it:"
    return [
        EMPTY,
        *wrap_text(EMPTY, text, width),
        EMPTY,
        (Span("  gondolier init USER@HOST", "accent"),),
        (Span("  gondolier up site.yaml", "accent"),),
        EMPTY,
        *wrap_text(EMPTY, "It appears here as soon as `up` has stored it.", width, "dim"),
    ]
