"""Resource usage of the displayed clusters."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from core.api.objects import ClusterRef
from tui.main.base_screen import BaseScreen
from tui.state.shared import describe_error
from tui.widgets.background_work import start_worker


class ClusterUsages:
    """Measures the usage of the clusters that the main screen displays, and only of these."""

    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._followed: frozenset[ClusterRef] = frozenset()

    def follow(self, clusters: Iterable[ClusterRef]) -> None:
        """Measure these clusters, and stop measuring all others."""
        new = frozenset(clusters)
        for cluster in self._followed - new:
            self._screen.workers.cancel_group(self._screen, f"usage {cluster}")
        for cluster in new - self._followed:
            start_worker(self._screen, partial(self._measure, cluster), f"usage {cluster}")
        self._followed = new

    async def _measure(self, cluster: ClusterRef) -> None:
        try:
            async for usage in self._screen.shared.backend().tables.usage(cluster):
                self._screen.shared.usages[cluster] = usage
                self._screen.pane.usage_changed()
        except Exception as error:
            # Usage is optional: without it the table has no figures, and the log has the reason.
            self._screen.log.warning(f"cannot measure the usage of {cluster}: {describe_error(error)}")
