"""The list of operations on live objects."""

from __future__ import annotations

from typing import ClassVar

from textual.binding import Binding, BindingType

from tui.dialogs.overlay import Overlay
from tui.main.operations import operation_lines
from tui.state.operations import Operations
from tui.state.shared import SharedState
from tui.widgets.background_work import repeat
from tui.widgets.text import Line


class OperationsScreen(Overlay, inherit_bindings=False):
    """Shows the newest operation first; operations continue when the screen is closed."""

    TITLE_AND_HINT = ("Operations", "esc closes, operations continue")

    DEFAULT_CSS = "OperationsScreen LineView { width: 110; height: 80%; }"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "dismiss", "Back; operations continue", id="operations.close"),
    ]

    def __init__(self, shared: SharedState, operations: Operations) -> None:
        super().__init__(shared)
        self._operations = operations

    def on_mount(self) -> None:
        repeat(self, 0.25, self.show)

    def build_lines(self, width: int) -> list[Line]:
        return operation_lines(self._operations.all, self.shared.clock(), width, self.shared.glyphs)
