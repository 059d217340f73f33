"""The environments of a fake backend."""

from __future__ import annotations

import builtins
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from core.api.status import EndpointStatus, EnvironmentStatus

if TYPE_CHECKING:
    from tests.tui.fakes.backend import FakeBackend


@dataclass
class FakeEnvironments:
    """Implements `EnvironmentsApi` with the data of the backend."""

    backend: FakeBackend

    async def list(self) -> builtins.list[EnvironmentStatus]:
        return await self.backend.list()

    async def get(self, environment: str) -> EnvironmentStatus:
        return self.backend.require(environment)

    async def status(self, environment: str) -> EnvironmentStatus:
        return await self.backend.status(environment)

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        return await self.backend.endpoints(environment)

    def changes(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        return self.backend.follow(environment)

    def troubles(self) -> Sequence[str]:
        return ()

    def refresh(self) -> None:
        self.backend.refresh()
