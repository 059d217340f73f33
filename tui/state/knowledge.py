"""Queries the backend for clusters, their kinds, permissions and read-only environments."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from core.api.objects import CONTEXT, ClusterRef, Kind, Right, Rights
from tui.state.console_actions import Offer
from tui.state.context import Context

_RIGHTS_LIMIT = 50
"""Permissions in one request, at most: for more marked objects, the server decides when the action runs."""


class Knowledge:
    """Updates the shared context; unknown permissions forbid nothing, because the server has the last word."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._requested: set[tuple[ClusterRef, Right]] = set()

    async def refresh(self, environments: Iterable[str]) -> None:
        """Query the running clusters, which of these environments are read-only, and the settings' guardrails.

        Raises:
            Trouble: the backend cannot answer.
        """
        live = self._context.ask().live
        self._context.clusters = [cluster for cluster in await live.clusters() if not cluster.context]
        contexts = [name for name in self._context.permissions.read_only if name.startswith(CONTEXT)]
        read_only = [name for name in environments if await live.read_only(name)]
        await self._set_read_only(frozenset([*contexts, *read_only]))

    async def connected(self, context: ClusterRef) -> None:
        """Query whether a context is read-only, which its name decides at first.

        Raises:
            Trouble: the backend cannot answer.
        """
        name = str(context)
        closed = await self._context.ask().live.read_only(name)
        names = self._context.permissions.read_only
        await self._set_read_only(names | {name} if closed else names - {name})

    async def _set_read_only(self, names: frozenset[str]) -> None:
        """Save the read-only environments and contexts, and read the guardrails again."""
        rails = await self._context.ask().live.guardrails()
        self._context.permissions = replace(self._context.permissions, read_only=names, guardrails=rails)

    async def toggle_read_only(self, environment: str) -> bool:
        """Switch an environment's read-only mode; returns the new value.

        Raises:
            Trouble: the setting cannot be saved.
        """
        read_only = environment not in self._context.permissions.read_only
        await self._context.ask().live.set_read_only(environment, read_only)
        names = self._context.permissions.read_only ^ {environment}
        self._context.permissions = replace(self._context.permissions, read_only=names)
        return read_only

    async def review(self, offered: Sequence[Offer]) -> bool:
        """Query permissions that these offers need; returns whether any were missing.

        Raises:
            Trouble: the backend cannot answer.
        """
        missing = self.unknown_rights(offered)[:_RIGHTS_LIMIT]
        if not missing:
            return False
        self._requested.update(missing)
        found = await self._context.ask().tables.rights(missing)
        known = self._context.permissions.rights.answers
        self._context.permissions = replace(self._context.permissions, rights=Rights({**known, **found.answers}))
        return True

    def unknown_rights(self, offered: Sequence[Offer]) -> Sequence[tuple[ClusterRef, Right]]:
        """The permissions that these offers need and that were not requested yet."""
        return [request for request in dict.fromkeys(_needed_rights(offered)) if request not in self._requested]

    def forget(self) -> None:
        """Query every permission again when it is needed."""
        self._requested.clear()

    async def kinds(self, cluster: ClusterRef) -> Sequence[Kind]:
        """The kinds of objects that a cluster serves, queried once.

        Raises:
            Trouble: the backend cannot answer.
        """
        if cluster not in self._context.kinds:
            self._context.kinds[cluster] = await self._context.ask().tables.kinds(cluster)
        return self._context.kinds[cluster]


def _needed_rights(offered: Sequence[Offer]) -> Iterable[tuple[ClusterRef, Right]]:
    for offer in offered:
        for target in offer.selection.objects:
            for need in offer.action.needs:
                yield target.cluster, need.of(target)
