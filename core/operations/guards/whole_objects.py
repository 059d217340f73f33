"""The check before changes of whole objects, each of which counts as the action that would do the same."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from core.actions import Action, action
from core.api.live.clusters import Arguments
from core.api.objects import Target
from core.api.operations import Unconfirmed
from core.kube.writes.changes import Change
from core.operations.guards.checking import ActionCheck


async def check_changes(check: ActionCheck, changes: Sequence[Change], confirmed: Collection[str] = ()) -> None:
    """Check all changes; a refusal of any comes before the request to type something for another.

    Raises:
        Refusal: with the reason. Unconfirmed: a guardrail asks for a text that is not among the `confirmed` ones.
    """
    missing: list[Unconfirmed] = []
    for checked, targets, arguments in _actions(changes):
        try:
            await check.check(checked, targets, arguments)
        except Unconfirmed as needed:
            missing += [] if needed.text in confirmed else [needed]
    if missing:
        raise missing[0]


def _actions(changes: Sequence[Change]) -> Iterator[tuple[Action, list[Target], Arguments]]:
    """The changes of one action together, and each new number of replicas by itself, for what it removes."""
    for name in dict.fromkeys(change.action for change in changes):
        yield replace(action(name), bulk=True), [change.target for change in changes if change.action == name], {}
    for change in changes:
        if change.replicas is not None:
            yield action(change.action), [change.target], {"replicas": change.replicas}
