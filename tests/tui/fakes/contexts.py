"""Fake contexts of kubeconfigs with data that tests control."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from core.api.live.contexts import ContextDetails, ContextStatus, LoginEvent
from core.api.objects import ClusterRef
from core.support.errors import Trouble


@dataclass
class FakeContexts:
    """Implements `ContextsApi`; a context without details does not answer."""

    found: builtins.list[ContextStatus] = field(default_factory=builtins.list)
    known: dict[str, ContextDetails] = field(default_factory=dict)
    trouble_list: builtins.list[str] = field(default_factory=builtins.list)
    asked: builtins.list[ClusterRef] = field(default_factory=builtins.list)
    login_events: asyncio.Queue[LoginEvent] = field(default_factory=asyncio.Queue)
    login_retries: int = 0

    @asynccontextmanager
    async def logins(self) -> AsyncIterator[AsyncIterator[LoginEvent]]:
        async def events() -> AsyncIterator[LoginEvent]:
            while True:
                yield await self.login_events.get()

        yield events()

    def retry_logins(self) -> None:
        self.login_retries += 1

    async def list(self) -> Sequence[ContextStatus]:
        return list(self.found)

    def errors(self) -> Sequence[str]:
        return self.trouble_list

    async def details(self, cluster: ClusterRef) -> ContextDetails:
        self.asked.append(cluster)
        if str(cluster) not in self.known:
            raise Trouble("the API server does not answer", where=str(cluster))
        return self.known[str(cluster)]
