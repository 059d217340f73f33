"""The tab with the YAML of the selection."""

from __future__ import annotations

from functools import partial

from textual.app import ComposeResult
from textual.widget import Widget

from core.api.objects import Target
from tui.dialogs.pane_tab import PaneTab
from tui.state.live_targets import target_of, workload_of
from tui.state.shared import SharedState, describe_error
from tui.state.tree import LineKey, TreeLine
from tui.widgets.background_work import start_worker
from tui.widgets.highlighting import reader_lines
from tui.widgets.line_view import LineView
from tui.widgets.text import Line, Span

_NOTHING_SELECTED = "YAML: nothing is selected"


class YamlTab(PaneTab):
    """Shows a machine's Node, a replica's Pod or a pod's workload; for all other lines the document."""

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared, id="yaml")
        self._shown: LineKey | None = None
        self._text = ""
        self._error = ""
        self._placeholder = _NOTHING_SELECTED

    def compose(self) -> ComposeResult:
        yield LineView(self.shared.glyphs)

    @property
    def target(self) -> Widget:
        return self.query_one(LineView)

    def forget(self) -> None:
        self._shown = None

    def show_line(self, line: TreeLine | None, restart: bool = False) -> None:
        key = (*line.key, line.uid) if line is not None else ()
        if key == self._shown and not restart:
            return
        self._shown, self._text, self._error = key, "", ""
        target = _live_object(line)
        if line is not None and line.kind in ("context", "group"):
            # It has no document, and its kubeconfig contains keys.
            line = None
        title = f"{target}" if target is not None else f"the document of {line.environment.environment}" if line else ""
        self._placeholder = f"loading {title}" if title else _NOTHING_SELECTED
        self._show()
        if line is None or self.shared.api is None:
            self.workers.cancel_group(self, "yaml")
        else:
            start_worker(self, partial(self._read, line.environment.environment, target), "yaml")

    async def _read(self, environment: str, target: Target | None) -> None:
        api = self.shared.backend()
        try:
            if target is not None:
                self._text = await api.live.yaml(target)
            else:
                self._text = f"# the document of {environment}\n{(await api.documents.state(environment)).text}"
        except Exception as error:
            self._error = describe_error(error)
        self._show()

    def _show(self) -> None:
        self.query_one(LineView).show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        glyphs = self.shared.glyphs
        if self._error:
            return [(glyphs.mark("failed"), Span(f" {glyphs.fold(self._error)}", "bad"))]
        if not self._text:
            return [(Span(self._placeholder, "dim"),)]
        return reader_lines(self._text, "yaml", width, glyphs)


def _live_object(line: TreeLine | None) -> Target | None:
    """The live object of the line; a pod of the document has one only after it was deployed."""
    if line is None or line.kind != "pod" or line.component is None or not line.environment.deployed:
        return target_of(line)
    return workload_of(line.environment.environment, line.component)
