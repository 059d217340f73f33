"""What the main screen does when environments appear, are deployed or disappear."""

from __future__ import annotations

from functools import partial

from tui.main.base_screen import BaseScreen
from tui.state.shared import describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.messages import Notice


class EnvironmentChanges:
    """Compares the statuses with the previous ones."""

    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._deployed: frozenset[tuple[str, bool]] = frozenset()
        self._being_destroyed: set[str] = set()

    def follow(self) -> None:
        """Act on the changes since the last call."""
        self._announce_destroyed()
        self._leave_vanished_run()
        self._update_clusters()

    def _announce_destroyed(self) -> None:
        """Announce each environment that was destroyed, because its report disappears with it."""
        statuses = {branch.status.environment: branch.status.status for branch in self._screen.statuses}
        for name in sorted(self._being_destroyed - statuses.keys()):
            key = self._screen.shared.key("app.journal", "J")
            self._screen.show_notice(Notice(f"{name} was destroyed; :trash has its keys, {key} the journal", "ready"))
        self._being_destroyed = {name for name, status in statuses.items() if status == "deleting"}

    def _leave_vanished_run(self) -> None:
        """Close the tab Deployment if its environment is gone.

        Otherwise it would show the run of whichever environment is selected next.
        """
        screen, line = self._screen, self._screen.line
        is_gone = line is not None and line.has_document and screen.status_of(line.environment.environment) is None
        if is_gone and screen.pane.tab == "deployment":
            screen.focus_keeper.to_tree()
            start_worker(screen, partial(screen.pane.open_tab, "overview"), "vanished")

    def _update_clusters(self) -> None:
        """Read the list of running clusters when an environment was added, removed or deployed."""
        deployed = frozenset((branch.status.environment, branch.status.deployed) for branch in self._screen.statuses)
        if deployed != self._deployed and self._screen.shared.api is not None:
            self._deployed = deployed
            start_worker(self._screen, self._read_clusters, "clusters")

    async def _read_clusters(self) -> None:
        screen = self._screen
        try:
            await screen.discovery.read_clusters()
        except Exception as error:
            screen.show_notice(Notice(f"cannot list the clusters: {describe_error(error)}"))
        screen.offers_changed()
