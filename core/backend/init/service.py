"""The backend's part for `init`."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from importlib import import_module

from core.api.home.documents import DocumentsApi
from core.api.home.environments import EnvironmentsApi
from core.api.home.init import Ask, InitRequest, Show, Sources
from core.backend.init.interview import Interview
from core.support.errors import Refusal, Trouble


class Init:
    """Implements `ProposalsApi`; the libraries for SSH and clouds are imported in a thread."""

    def __init__(
        self, documents: DocumentsApi, environments: EnvironmentsApi, is_local: Callable[[str], Awaitable[bool]]
    ) -> None:
        self._documents, self._environments, self._is_local = documents, environments, is_local

    async def sources(self) -> Sources:
        return await asyncio.to_thread(_sources)

    async def propose(self, request: InitRequest, show: Show, ask: Ask | None = None) -> str:
        # The new document would replace the deployed one.
        if request.document is None and request.environment in await self._deployed():
            raise Refusal(f"environment {request.environment} exists already", fix="choose another name")
        await asyncio.to_thread(import_module, "core.backend.init.proposing")
        from core.backend.init.proposing import propose
        from core.backend.init.team import report_server

        interview = Interview(request, show, ask)
        text = await propose(interview, self._documents)
        if not await self._is_local(request.environment):
            await report_server(interview, self._documents, text)
        return text

    async def _deployed(self) -> set[str]:
        return {status.environment for status in await self._environments.list() if status.deployed}


def _sources() -> Sources:
    from core.machines.ssh.config import configured_hosts
    from core.providers.openstack.client.configuration import cloud_names

    hosts = configured_hosts()
    try:
        return Sources(hosts, cloud_names())
    except Trouble as trouble:
        return Sources(hosts, trouble=str(trouble))
