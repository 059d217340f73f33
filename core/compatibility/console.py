"""The former `core.console`: the backend under its old name."""

from __future__ import annotations

from contextlib import AbstractAsyncContextManager

from core.api.home.foreground import Outcome
from core.backend import Backend
from core.support.errors import NotFound
from core.workloads.managed import ManagedCluster

__all__ = ["Console", "NotFound", "Outcome"]


class Console(Backend):
    """`Backend` with the method that was documented."""

    def managed(self, environment: str, cluster: str) -> AbstractAsyncContextManager[ManagedCluster]:
        """See `core.backend.access.clusters.Clusters.managed`."""
        return self.clusters.managed(environment, cluster)
