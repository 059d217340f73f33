"""Queries the backend for clusters, their kinds, permissions and read-only environments."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import replace

from core.api.objects import ClusterRef, Kind, Right, Rights
from tui.state.console_actions import Offer
from tui.state.shared import SharedState

_RIGHTS_LIMIT = 50
"""Permissions in one request, at most: for more marked objects, the server decides when the action runs."""


class Discovery:
    """Updates the shared context; unknown permissions forbid nothing, because the server decides."""

    def __init__(self, shared: SharedState) -> None:
        self._shared = shared
        self._requested: set[tuple[ClusterRef, Right]] = set()

    async def read_clusters(self) -> None:
        """Query the running clusters.

        Raises:
            Trouble: the backend cannot answer.
        """
        self._shared.clusters = [
            cluster for cluster in await self._shared.backend().live.clusters() if not cluster.context
        ]

    async def read_guards(self) -> bool:
        """Query what is read-only, the settings' guardrails and the user's roles; returns whether anything changed.

        Raises:
            Trouble: the backend cannot answer.
        """
        guards = self._shared.backend().guards
        # Asked together, they share one request to a server.
        read_only, rails, identity = await asyncio.gather(guards.read_only(), guards.guardrails(), guards.identity())
        before = self._shared.permissions
        self._shared.permissions = replace(before, read_only=read_only, guardrails=rails, identity=identity)
        return self._shared.permissions != before

    async def toggle_read_only(self, environment: str) -> bool:
        """Switch an environment's read-only mode; returns the new value.

        Raises:
            Trouble: the setting cannot be saved.
        """
        read_only = environment not in self._shared.permissions.read_only
        await self._shared.backend().guards.set_read_only(environment, read_only)
        await self.read_guards()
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
        new_rights = await self._shared.backend().tables.rights(missing)
        old_answers = self._shared.permissions.rights.answers
        self._shared.permissions = replace(
            self._shared.permissions, rights=Rights({**old_answers, **new_rights.answers})
        )
        return True

    def unknown_rights(self, offered: Sequence[Offer]) -> Sequence[tuple[ClusterRef, Right]]:
        """The permissions that these offers need and that were not requested yet."""
        return [request for request in dict.fromkeys(_needed_rights(offered)) if request not in self._requested]

    def forget(self) -> None:
        """Query every permission again when it is needed."""
        self._requested.clear()

    def forget_cluster(self, cluster: ClusterRef) -> None:
        """Drop all that was learned from a cluster, because its name now refers to another one."""
        self._requested = {request for request in self._requested if request[0] != cluster}
        answers = {key: answer for key, answer in self._shared.permissions.rights.answers.items() if key[0] != cluster}
        self._shared.permissions = replace(self._shared.permissions, rights=Rights(answers))
        self._shared.kinds.pop(cluster, None)
        self._shared.usages.pop(cluster, None)
        self._shared.loads.pop(cluster, None)

    async def kinds(self, cluster: ClusterRef) -> Sequence[Kind]:
        """The kinds of objects that a cluster serves, queried once.

        Raises:
            Trouble: the backend cannot answer.
        """
        if cluster not in self._shared.kinds:
            self._shared.kinds[cluster] = await self._shared.backend().tables.kinds(cluster)
        return self._shared.kinds[cluster]


def _needed_rights(offered: Sequence[Offer]) -> Iterable[tuple[ClusterRef, Right]]:
    for offer in offered:
        for target in offer.selection.objects:
            for need in offer.action.needs:
                yield target.cluster, need.of(target)
