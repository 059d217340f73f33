"""Resource usage of the displayed clusters."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from functools import partial

from core.api.objects import ClusterRef
from tui.main.base_screen import BaseScreen
from tui.state.live_targets import measured_clusters
from tui.state.loads import Load
from tui.state.shared import describe_error
from tui.widgets.background_work import start_worker

_POLL_SECONDS = 0.2


class ClusterUsages:
    """Measures the usage of the clusters that the main screen displays, and only of these."""

    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._followed: frozenset[ClusterRef] = frozenset()

    def follow_selection(self) -> None:
        """Measure the clusters of the open table and of the selected line."""
        self.follow((*self._screen.pane.clusters, *measured_clusters(self._screen.line)))

    def follow(self, clusters: Iterable[ClusterRef]) -> None:
        """Measure these clusters, and stop measuring all others."""
        new = frozenset(clusters)
        for cluster in self._followed - new:
            self._screen.workers.cancel_group(self._screen, f"usage {cluster}")
        for cluster in new - self._followed:
            start_worker(self._screen, partial(self._measure, cluster), f"usage {cluster}")
        self._followed = new

    async def _measure(self, cluster: ClusterRef) -> None:
        screen = self._screen
        sizes: dict[str, tuple[float, float]] = {}
        try:
            # Let the table's rows load before asking for the usage.
            while not (screen.pane.filled or screen.pane.filling or len(screen.pane.clusters) > 1):
                await asyncio.sleep(_POLL_SECONDS)
            async for usage in screen.shared.backend().tables.usage(cluster):
                screen.shared.usages[cluster] = usage
                if usage.nodes.keys() - sizes.keys() or (sizes and not any(cores for cores, _ in sizes.values())):
                    screen.pane.usage_changed()
                    sizes = dict.fromkeys(usage.nodes, (0.0, 0.0)) | await self._allocatable(cluster)
                latest = ((name, points[-1]) for name, points in usage.nodes.items())
                screen.shared.loads[cluster] = {name: Load(at.cpu, at.memory, *sizes[name]) for name, at in latest}
                screen.pane.usage_changed()
                screen.offers_changed()
        except Exception as error:
            # Usage is optional: without it the table has no figures, and the log has the reason.
            screen.log.warning(f"cannot measure the usage of {cluster}: {describe_error(error)}")

    async def _allocatable(self, cluster: ClusterRef) -> dict[str, tuple[float, float]]:
        """The cores and bytes that each node has for pods; nothing if the user may not list nodes."""
        from core.api.tables import TableQuery

        async with self._screen.shared.backend().tables.listing(TableQuery((cluster,), "nodes")) as listing:
            async for _ in listing.changes():
                if all(source.synced or source.trouble for source in listing.sources):
                    break
            size, rows = listing.shape.reserved, listing.rows.values()
            return {row.name: (size(row, "cpu", "limits"), size(row, "memory", "limits")) for row in rows if size}
