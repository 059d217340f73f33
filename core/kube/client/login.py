"""Chooses the login of a context, and shares it among all clients of this process, as k8s.io/client-go does."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

from core.kube.client.contexts import KubeContext
from core.kube.client.credentials import ClusterLogin, TokenFile

if TYPE_CHECKING:
    from core.api.live.contexts import LoginEvent
    from core.kube.client.plugin import PluginLogin

_PASSWORD = ("username", "password")
_CERTIFICATE = ("client-certificate", "client-certificate-data")


class Logins:
    """The logins of a process, which has one terminal and one user to ask."""

    def __init__(self) -> None:
        self._plugins: dict[str, PluginLogin] = {}
        self._providers: dict[str, ClusterLogin] = {}
        self._listeners: list[Callable[[LoginEvent], None]] = []

    def of(self, context: KubeContext) -> ClusterLogin | None:
        """The login of a context, None if its credentials are fixed or there are none.

        A token or password takes precedence over an `auth-provider`; these and a certificate take it over a plug-in
        (plugin/pkg/client/auth/exec/exec.go, `UpdateTransportConfig`).
        """
        user = context.user
        if "tokenFile" in user:
            return TokenFile(Path(user["tokenFile"]), fallback=user.get("token", "").strip())
        if user.keys() & {"token", *_PASSWORD}:
            return None
        if "auth-provider" in user:
            return self._provider(context)
        return self._plugin(context) if "exec" in user and user.keys().isdisjoint(_CERTIFICATE) else None

    def retry(self) -> None:
        """Let the next requests start the logins that have failed."""
        for login in (*self._plugins.values(), *self._providers.values()):
            login.retry()

    @asynccontextmanager
    async def events(self) -> AsyncIterator[AsyncIterator[LoginEvent]]:
        """What plug-ins do; inside the block each runs on a terminal of its own, and is ended with the block."""
        loop, events = asyncio.get_running_loop(), asyncio.Queue["LoginEvent"]()

        def listener(event: LoginEvent) -> None:
            # The loop may have been closed since the login's thread chose this listener.
            with suppress(RuntimeError):
                loop.call_soon_threadsafe(events.put_nowait, event)

        self._listeners.append(listener)
        try:
            yield _endlessly(events)
        finally:
            for plugin in list(self._plugins.values()):
                plugin.stop()
            self._listeners.remove(listener)

    def _plugin(self, context: KubeContext) -> ClusterLogin:
        from core.kube.client.plugin import PluginLogin, cluster_info

        plugin = context.user["exec"]
        key = json.dumps([plugin, plugin.get("provideClusterInfo") and cluster_info(context)], sort_keys=True)
        login = self._plugins.setdefault(key, PluginLogin(context, listener=self._listener))
        # Messages name the context that was opened last.
        login.context = context
        return login

    def _provider(self, context: KubeContext) -> ClusterLogin:
        from core.kube.client.oidc import OidcLogin

        key = json.dumps([str(context.user_file), context.user_name, context.user["auth-provider"]], sort_keys=True)
        return self._providers.setdefault(key, OidcLogin(context))

    def _listener(self) -> Callable[[LoginEvent], None] | None:
        return next(reversed(self._listeners), None)


async def _endlessly(events: asyncio.Queue[LoginEvent]) -> AsyncIterator[LoginEvent]:
    while True:
        yield await events.get()


LOGINS = Logins()
