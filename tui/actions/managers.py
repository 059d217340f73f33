"""Warns before a change that a manager of the object, such as Flux or an autoscaler, would revert."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from core.api.live.releases import Manager
from core.api.objects import ClusterRef
from core.api.operations import Finished
from core.support.errors import Trouble
from tui.dialogs.caution import Caution
from tui.state.console_actions import Offer

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_MAX_SENTENCES = 3
"""Sentences in a warning, at most."""


async def find_caution(screen: MainView, offer: Offer) -> Caution | None:
    """The warning if something would revert this action on at least one of the objects; None if nothing would."""
    objects, api = offer.selection.objects, screen.shared.backend()
    answers = await asyncio.gather(*(api.releases.managers(target, offer.action.id) for target in objects))
    managers_by_name = {manager.name: manager for managers in answers for manager in managers}
    if not managers_by_name:
        return None
    sentences = [_sentence(manager) for manager in managers_by_name.values()]
    if len(sentences) > _MAX_SENTENCES:
        sentences[_MAX_SENTENCES - 1 :] = [f"and {len(sentences) - _MAX_SENTENCES + 1} more would revert this"]
    suspended = next((manager for manager in managers_by_name.values() if manager.can_suspend), None)
    if suspended is None:
        return Caution(sentences)
    origins = {target.cluster: target.origin for target in objects}
    return Caution(sentences, suspended.name, partial(_suspend, screen, suspended, origins))


def _sentence(manager: Manager) -> str:
    source = f"; its source: {manager.source}" if manager.source else ""
    return f"{manager.name} {manager.effect}{source}"


async def _suspend(screen: MainView, manager: Manager, origins: Mapping[ClusterRef, str]) -> str:
    """Suspend a manager on the server of its objects and say how to resume it; raises an error if that fails."""
    assert manager.target is not None, "only objects can be suspended"
    target = replace(manager.target, origin=origins.get(manager.target.cluster, ""))
    async for update in screen.shared.backend().live.perform("suspend", [target], {"suspended": True}):
        if isinstance(update, Finished) and update.failed:
            raise Trouble(update.text)
    return f"{manager.name} is suspended; H resumes it"


async def caution_text(screen: MainView, offer: Offer) -> Sequence[str]:
    """A note if something would revert an edit; empty if that cannot be determined."""
    try:
        caution = await find_caution(screen, offer)
    except Trouble:
        return ()
    return caution.sentences if caution is not None else ()
