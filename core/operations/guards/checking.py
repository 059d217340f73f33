"""The check before every action on live objects, for all callers: read-only, guardrails, rights and state."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from core import actions
from core.actions import Action, Selection, guardrails, subjects_of
from core.api.live.clusters import Arguments
from core.api.objects import ClusterRef, Target
from core.api.operations import Unconfirmed
from core.operations.connections import ClusterConnections, client_of
from core.operations.guards.removals import REMOVALS, removed_by
from core.operations.home import GuardState
from core.operations.tables import review_rights
from core.support.errors import Refusal, Trouble


class ActionCheck:
    """Refuses an action that read-only mode, a guardrail, missing rights or the current state prevents."""

    def __init__(self, connections: ClusterConnections, guards: GuardState) -> None:
        self._connections = connections
        self._guards = guards

    async def check(self, action: Action, targets: Sequence[Target], arguments: Arguments) -> None:
        """Check an action for its targets, then for what it would remove with them; nothing is changed.

        Raises:
            Refusal: with the reason. Unconfirmed: the user has not typed what a guardrail asks for.
        """
        _check_kinds(action, targets)
        questions = [(target.cluster, need.of(target)) for target in targets for need in action.needs]
        rights = await review_rights(self._connections, questions)
        environments = dict.fromkeys(target.cluster.environment for target in targets)
        read_only = await self._guards.read_only_among(environments)
        rails = await self._guards.guardrails_in(environments)
        for environment in environments:
            local_targets = tuple(target for target in targets if target.cluster.environment == environment)
            status = await self._guards.status(environment)
            selection = Selection(status, None, local_targets, rights, read_only, guardrails=rails)
            if reason := action.refusal(selection):
                raise Refusal(reason, where=environment)
        selection = replace(selection, objects=tuple(targets))
        selection = replace(selection, removed=await self._removed(action, selection, arguments))
        if reason := guardrails.refusal(action, selection):
            raise Refusal(reason)
        _check_confirmed(action, selection)

    async def check_writable(self, name: str, cluster: ClusterRef) -> None:
        """Refuse an action in a read-only place, before its objects are known."""
        read_only = await self._guards.read_only_among([cluster.environment])
        selection = Selection(await self._guards.status(cluster.environment), read_only=read_only)
        if reason := actions.action(name).refusal(selection):
            raise Refusal(reason)

    async def _removed(
        self, action: Action, selection: Selection, arguments: Arguments
    ) -> Mapping[Target, Sequence[Target]]:
        """What would be removed with each target; the cluster is asked only where a rule depends on the answer."""
        return {
            target: await self._removed_with(action, target, arguments)
            for target in selection.objects
            if action.id in REMOVALS and guardrails.depends_on_removals(action, target, selection.guardrails)
        }

    async def _removed_with(self, action: Action, target: Target, arguments: Arguments) -> Sequence[Target]:
        cluster = (await client_of(self._connections, target)).cluster
        try:
            return await removed_by(cluster, action.id, target, arguments)
        except Trouble as trouble:
            message = f"the guardrails cannot be checked for what this would remove with {target}: {trouble.what}"
            raise Refusal(message, where=trouble.where, fix=trouble.fix) from None


def _check_kinds(action: Action, targets: Sequence[Target]) -> None:
    for kind in {target.kind for target in targets}:
        if action.subjects.isdisjoint(subjects_of(kind)):
            raise Refusal(f"{action.title} is not for a {kind.title}")


def _check_confirmed(action: Action, selection: Selection) -> None:
    text = guardrails.text_to_type(action, selection)
    if text and any(target.confirmed != text for target in selection.objects):
        raise Unconfirmed(action.title, text, guardrails.removals_to_confirm(action, selection))
