"""The interface for environments and their status."""

from __future__ import annotations

import builtins
from collections.abc import AsyncIterator, Sequence
from typing import Protocol

from core.api.status import EndpointStatus, EnvironmentStatus


class EnvironmentsApi(Protocol):
    """Environments and their status.

    Raises (every method that names an environment):
        NotFound: it does not exist.
    """

    async def list(self) -> builtins.list[EnvironmentStatus]:
        """Every environment from the database alone, with components but without live facts."""
        ...

    async def get(self, environment: str) -> EnvironmentStatus:
        """One environment from the database alone."""
        ...

    async def status(self, environment: str) -> EnvironmentStatus:
        """An environment with live facts from its machines and clusters."""
        ...

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        """The endpoints of its applications."""
        ...

    def changes(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        """A new status after each change, for as long as the caller iterates."""
        ...

    def troubles(self) -> Sequence[str]:
        """Why the last list may be outdated or incomplete, a message each."""
        ...

    def refresh(self) -> None:
        """Send a new status to every iterator of `changes` now."""
        ...
