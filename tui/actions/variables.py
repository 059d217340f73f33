"""The page with the variables of a pod's containers."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from textual.binding import Binding, BindingType

from core.api.objects import Target
from tui.dialogs.text import TextScreen
from tui.state.console_actions import Offer
from tui.state.shared import SharedState, describe_error
from tui.widgets.text import Line

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


class VariablesScreen(TextScreen):
    """Hides the values of Secrets until the user asks for them."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("x", "reveal", "Show or hide the values of Secrets", id="variables.reveal")
    ]

    def __init__(self, shared: SharedState, pod: Target) -> None:
        super().__init__(shared, f"variables of {pod.name}", self._read_variables, "describe")
        self._pod = pod
        self._reveal = False

    def keys(self, width: int) -> Line:
        return self.hint_line([("x", "Secrets"), *self.KEYS], width)

    def action_reveal(self) -> None:
        self._reveal = not self._reveal
        self.action_read()

    async def _read_variables(self) -> str:
        live = self.shared.backend().live
        try:
            return await live.variables(self._pod, reveal=self._reveal)
        except Exception as error:
            if not self._reveal:
                raise
            self._reveal = False
            self.show_notice(describe_error(error), "degraded")
        return await live.variables(self._pod)


async def variables(screen: MainView, offer: Offer) -> None:
    """Show the variables of the pod's containers, or of the selected one."""
    pod = offer.selection.objects[0]
    screen.app.push_screen(VariablesScreen(screen.shared, pod).at(pod.cluster))
