"""Opens the page that says why an object is not healthy, and runs the remedies that it offers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from textual.app import App

from core.actions import Selection, action
from core.api.live.diagnosis import ActionLink
from core.api.objects import Rights, Target
from core.api.status import EnvironmentStatus
from tui.objects.diagnosis_screen import DiagnosisScreen, PageActions
from tui.state.console_actions import Offer
from tui.state.live_targets import unhealthy_target, workload_of
from tui.state.pane_tabs import Tab
from tui.state.shared import SharedState, describe_error
from tui.state.tree import TreeLine
from tui.widgets.background_work import start_worker
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView
    from tui.objects.object_view import ObjectView
    from tui.state.operations import Operations


Perform = Callable[["MainView", Offer], Awaitable[None]]
"""Runs any action, such as a remedy that the user chooses on the page."""


async def why(screen: MainView, offer: Offer, perform: Perform) -> None:
    """Say why the object, the declared pod, or the worst part of the cluster or environment is not healthy."""
    selected = offer.selection
    target = selected.objects[0] if selected.objects else None
    if target is None and selected.component is not None:
        target = workload_of(selected.environment.environment, selected.component)
    target = target or unhealthy_target(screen.line)
    if target is None:
        name = selected.place or selected.environment.environment
        screen.show_notice(Notice(f"nothing is known to be wrong with {name}", "unknown"))
        return
    _open_page(screen, selected, target, perform)


def _open_page(main: MainView, selected: Selection, target: Target, perform: Perform) -> None:
    runner = _RemedyRunner(main, replace(selected, component=None, objects=()), perform)
    main.app.push_screen(DiagnosisScreen(main.shared, target, PageActions(runner.open, runner.refusal, runner.review)))


class _RemedyRunner:
    """Runs actions for the page as the main screen runs them for its selection."""

    def __init__(self, main: MainView, selected: Selection, perform: Perform) -> None:
        self._perform = perform
        self._main = main
        self._selected = selected

    def refusal(self, link: ActionLink) -> str | None:
        return action(link.action).refusal(self._selection(link))

    def _selection(self, link: ActionLink) -> Selection:
        """What the action applies to: the object, or the whole environment that its cluster belongs to."""
        if "environment" not in action(link.action).subjects or link.action == "why":
            return replace(self._selected, objects=(link.target,))
        status = self._main.status_of(link.target.cluster.environment)
        return replace(self._selected, environment=status or self._selected.environment)

    async def review(self, links: Sequence[ActionLink]) -> None:
        """Read the rights that these actions need; without an answer, the server refuses what is not allowed."""
        needed_rights = [
            (link.target.cluster, need.of(link.target)) for link in links for need in action(link.action).needs
        ]
        try:
            rights = await self._main.shared.backend().live.rights(needed_rights)
        except Exception:
            return
        self._selected = replace(self._selected, rights=Rights({**self._selected.rights.answers, **rights.answers}))

    def open(self, page: DiagnosisScreen, link: ActionLink) -> None:
        if link.action == "why":
            _open_page(self._main, self._selected, link.target, self._perform)
        else:
            start_worker(page, partial(self._run, page, link), "actions", exclusive=False)

    async def _run(self, page: DiagnosisScreen, link: ActionLink) -> None:
        offer = Offer(action(link.action), self._selection(link), None)
        try:
            await self._perform(_PageView(self._main.shared, self._main, page, link.target), offer)
        except Exception as error:
            page.show_notice(f"{offer.action.title}: {describe_error(error)}")


@dataclass(slots=True)
class _PageView:
    """The main screen for actions that are run from the page, which shows their notices."""

    shared: SharedState
    main: MainView
    page: DiagnosisScreen
    target: Target

    @property
    def app(self) -> App[Any]:
        return self.main.app

    @property
    def line(self) -> TreeLine | None:
        return self.main.line

    @property
    def chosen(self) -> Sequence[Target] | None:
        return (self.target,)

    @property
    def view(self) -> ObjectView | None:
        return self.main.view

    @property
    def operations(self) -> Operations:
        return self.main.operations

    def status_of(self, environment: str) -> EnvironmentStatus | None:
        return self.main.status_of(environment)

    def show_notice(self, message: Notice) -> None:
        self.page.show_notice(message.text, message.state)

    def select_environment(self, environment: str) -> None:
        self.main.select_environment(environment)

    def action_retry(self) -> None:
        self.main.action_retry()

    def show_operations(self) -> None:
        self.main.show_operations()

    async def open_objects(self, view: ObjectView) -> None:
        self._close_pages()
        await self.main.open_objects(view)

    def _close_pages(self) -> None:
        """Close the pages, because what is opened is shown behind them."""
        while isinstance(self.app.screen, DiagnosisScreen):
            self.app.pop_screen()

    async def show_run(self, environment: str) -> None:
        self._close_pages()
        await self.main.show_run(environment)

    async def show_tab(self, tab: Tab) -> None:
        await self.main.show_tab(tab)
