"""The base class of the main screen: all that its parts may use of it."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING

from core.api.objects import ClusterRef, Target
from core.api.status import EnvironmentStatus
from tui.main.environment_tree import EnvironmentTree
from tui.main.pane.focus import FocusKeeper
from tui.main.pane.layout import PaneLayout
from tui.main.pane.pane import Pane
from tui.state.pane_tabs import Tab, title_of_tab
from tui.state.shared import SharedState
from tui.state.statuses import EnvironmentStatuses
from tui.state.tree import TreeLine
from tui.textual_internals import HoldableScreen
from tui.widgets.background_work import start_opening
from tui.widgets.containers import UniformContainer
from tui.widgets.messages import Notice
from tui.widgets.notice_line import NoticeLine

if TYPE_CHECKING:
    from textual.widget import Widget

    from tui.objects.notifications import Notifications
    from tui.objects.object_view import ObjectView
    from tui.state.discovery import Discovery
    from tui.state.operations import Operation, Operations
    from tui.terminal.alerts import Alerts


class BaseScreen(HoldableScreen, UniformContainer, inherit_bindings=False):
    """Holds the statuses and the selection, and implements `tui.actions.main_view.MainView`."""

    def __init__(self, shared: SharedState) -> None:
        super().__init__()
        self.shared = shared
        self.statuses = EnvironmentStatuses()
        self.panes = PaneLayout(self)
        self.focus_keeper = FocusKeeper(self, self.panes)
        self.watched = 0
        """The number of objects whose changes are reported."""
        self.running_operation = ""
        """The title of the newest operation that has not ended."""

    # Implemented by the main screen

    def statuses_changed(self) -> None:
        """Schedule one repaint for all changes until then."""
        raise NotImplementedError

    def refresh_statuses(self) -> None:
        """Show the statuses as they are now."""
        raise NotImplementedError

    def offers_changed(self) -> None:
        """Update the header and the key line."""
        raise NotImplementedError

    def action_retry(self) -> None:
        """Reconnect, and reload everything that is shown."""
        raise NotImplementedError

    # The selection and the pane

    def watch_focused(self, focused: Widget | None) -> None:
        self.focus_keeper.follow(focused)

    def replace_focus(self, leaving: Widget) -> None:
        self.focus_keeper.restore(leaving)

    @property
    def line(self) -> TreeLine | None:
        return self.environments.selected

    @property
    def chosen(self) -> Sequence[Target] | None:
        return self.focus_keeper.chosen

    @property
    def view(self) -> ObjectView | None:
        return self.focus_keeper.view

    def status_of(self, environment: str) -> EnvironmentStatus | None:
        context = self.shared.contexts.get(ClusterRef(environment, ""))
        branch = context.branch if context is not None else self.statuses.get(environment)
        return branch.status if branch is not None else None

    @property
    def environments(self) -> EnvironmentTree:
        """The tree of environments."""
        return self.query_one(EnvironmentTree)

    @property
    def pane(self) -> Pane:
        """The pane with details of the selected line."""
        return self.query_one(Pane)

    def show_notice(self, message: Notice) -> None:
        """Show a message above the keys."""
        self.query_one(NoticeLine).show_notice(message)

    def show_on_top(self, message: Notice) -> None:
        """Show a message on the page that covers this screen, if there is one."""
        lines = [line for screen in self.app.screen_stack for line in screen.query(NoticeLine)]
        lines[-1].show_notice(message)

    async def close_pages(self) -> bool:
        """Close the pages and dialogs that cover this screen; False if one of them holds typed work."""
        while self.app.screen is not self:
            if any(getattr(screen, "HOLDS_EDITS", False) for screen in self.app.screen_stack):
                return False
            await self.app.screen.dismiss()
        return True

    async def show_run(self, environment: str) -> None:
        """Follow the run of an environment, even if something else was selected meanwhile, unless a prompt is open."""
        # Advice from before the run is out of date.
        self.query_one(NoticeLine).dismiss()
        # If the prompt lost the focus, the next letters would start actions.
        if self._focused_prompt:
            self.show_notice(Notice(f"{environment}: the Deployment tab shows its run", "ready"))
            return
        self.select_environment(environment)
        await self.show_tab("deployment")

    def select_environment(self, environment: str) -> None:
        """Select an environment, unless it or a part of it is already selected."""
        line = self.environments.selected
        if line is None or line.environment.environment != environment:
            self.environments.seek((environment,))

    async def show_tab(self, tab: Tab) -> None:
        """Open a tab, restart its stream and give it the focus."""
        if await self._open_tab(tab, restart=True):
            self.focus_keeper.to_pane()

    async def open_objects(self, view: ObjectView) -> None:
        """Show these live objects; back returns to the current view."""
        if await self._open_tab("objects"):
            self.pane.open_objects(view)
            self.focus_keeper.to_pane()

    async def show_namespaces(self, names: tuple[str, ...]) -> None:
        """Show the objects of these namespaces; an empty tuple means all."""
        if await self._open_tab("objects"):
            self.pane.show_namespaces(names)
            self.focus_keeper.to_pane()

    async def _open_tab(self, tab: Tab, restart: bool = False) -> bool:
        """Switch to a tab, unless the user has begun to type a filter elsewhere, whose letters would start actions."""
        around = {parent.id for parent in prompt.ancestors} if (prompt := self._focused_prompt) else set()
        if "body" in around and tab not in around:
            self.show_notice(Notice(f"The {title_of_tab(tab)} tab was not opened, because you were typing", "unknown"))
            return False
        await self.pane.open_tab(tab, restart)
        return True

    @property
    def _focused_prompt(self) -> Widget | None:
        return next((prompt for prompt in self.query("PromptLine") if prompt is self.focused), None)

    # Permissions and operations; their modules are imported on first use

    @cached_property
    def discovery(self) -> Discovery:
        """The known clusters, kinds and permissions."""
        from tui.state.discovery import Discovery

        return Discovery(self.shared)

    @cached_property
    def operations(self) -> Operations:
        """The operations on live objects."""
        from tui.state.operations import Operations

        operations = Operations(self.shared.clock)
        operations.changed = self._operation_changed
        return operations

    @cached_property
    def notifications(self) -> Notifications:
        """The objects whose changes are reported."""
        from tui.objects.notifications import Notifications
        from tui.terminal.alerts import Alerts

        return Notifications(self, self.shared, partial(self._report_change, Alerts(self)), self._count_watched)

    def _report_change(self, alerts: Alerts, message: Notice) -> None:
        message.lasting = True
        self.show_notice(message)
        self.show_on_top(message)
        alerts.send(message.text)

    def _count_watched(self) -> None:
        self.watched = len(self.notifications)
        self.offers_changed()

    def show_operations(self) -> None:
        """Open the list of operations."""
        from tui.main.operations_screen import OperationsScreen

        self.app.push_screen(OperationsScreen(self.shared, self.operations))

    def cancel_operation(self) -> None:
        """Ask whether to cancel a running operation."""
        from tui.main.operations_screen import cancel_operation

        start_opening(self, partial(cancel_operation, self.app, self.shared, self.operations), "Cancelling")

    def _operation_changed(self, operation: Operation) -> None:
        from tui.state.operations import with_undo_key

        before, running = self.running_operation, self.operations.running
        self.running_operation = running[-1].title if running else ""
        if self.running_operation != before and self.children:
            self.offers_changed()
        notice = Notice(with_undo_key(operation.notice, operation.undo, self.shared.keys), operation.state)
        self.show_notice(notice)
        if operation.ended is not None:
            self.show_on_top(notice)
