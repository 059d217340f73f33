"""The interface of the main screen that actions use."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Protocol

from textual.app import App

from core.api.objects import Target
from core.api.status import EnvironmentStatus
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.objects.object_view import ObjectView
    from tui.state.operations import Operations
    from tui.state.pane_tabs import Tab


class MainView(Protocol):
    """The part of the main screen that actions depend on."""

    shared: SharedState

    @property
    def app(self) -> App[Any]: ...

    @property
    def line(self) -> TreeLine | None:
        """The selected line of the tree."""
        ...

    @property
    def chosen(self) -> Sequence[Target] | None:
        """The live objects that actions apply to; None if they apply to the selected line."""
        ...

    @property
    def view(self) -> ObjectView | None:
        """The table of live objects that has the focus, None if it is something else."""
        ...

    @property
    def operations(self) -> Operations:
        """The operations on live objects."""
        ...

    def status_of(self, environment: str) -> EnvironmentStatus | None:
        """The status of an environment, or the equivalent for a context; None if it is unknown."""
        ...

    def show_notice(self, message: Notice) -> None:
        """Show a message until it is dismissed."""
        ...

    def select_environment(self, environment: str) -> None:
        """Select an environment, unless it or a part of it is already selected."""
        ...

    def action_retry(self) -> None:
        """Reload everything that is shown."""
        ...

    def show_operations(self) -> None:
        """Open the list of operations."""
        ...

    async def open_objects(self, view: ObjectView) -> None:
        """Show these live objects; back returns to the current view."""
        ...

    async def show_run(self, environment: str) -> None:
        """Follow the run of an environment, even if something else was selected meanwhile."""
        ...

    async def show_tab(self, tab: Tab) -> None:
        """Open a tab and give it the focus."""
        ...
