"""The actions on Helm releases, and the warning before something is changed that is declared elsewhere."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from core.actions import action
from core.api.live.releases import RELEASE_OBJECTS, Manager
from core.api.objects import ClusterRef, Target
from core.api.operations import Finished
from core.api.tables import TableQuery
from core.support.errors import Trouble
from tui.dialogs.caution import Caution
from tui.objects.object_view import ObjectView
from tui.objects.release_screen import ReleaseScreen
from tui.state.console_actions import Offer
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


_MOST = 3
"""Sentences in a warning, at most."""


async def release(screen: MainView, offer: Offer) -> None:
    """Show the revisions of a release; from there the user can open its objects or roll it back."""
    target = offer.selection.objects[0]
    answer = await screen.app.push_screen_wait(ReleaseScreen(screen.shared, target))
    if answer is None:
        return
    if answer.action == "objects":
        await screen.open_objects(objects_view(target))
        return
    from tui.actions.perform import operate

    rollback = action("rollback-release")
    if (refusal := rollback.refusal(offer.selection)) is not None:
        screen.show_notice(Notice(f"{rollback.title}: {refusal}", "degraded"))
        return
    await operate(screen, Offer(rollback, offer.selection, None), {"revision": str(answer.revision)})


async def release_objects(screen: MainView, offer: Offer) -> None:
    """Show the objects of a release."""
    await screen.open_objects(objects_view(offer.selection.objects[0]))


def objects_view(release: Target) -> ObjectView:
    """The table of a release's objects."""
    fields = f"metadata.name={release.name}"
    query = TableQuery((release.cluster,), RELEASE_OBJECTS.resource, (release.namespace,), fields=fields)
    return ObjectView(query, f"objects of release {release.name}")


async def find_caution(screen: MainView, offer: Offer) -> Caution | None:
    """The warning if something would revert this action on at least one of the objects; None if nothing would."""
    objects, api = offer.selection.objects, screen.shared.ask()
    answers = await asyncio.gather(*(api.releases.managers(target, offer.action.id) for target in objects))
    found = {manager.name: manager for managers in answers for manager in managers}
    if not found:
        return None
    sentences = [_sentence(manager) for manager in found.values()]
    if len(sentences) > _MOST:
        sentences[_MOST - 1 :] = [f"and {len(sentences) - _MOST + 1} more would revert this"]
    suspended = next((manager for manager in found.values() if manager.can_suspend), None)
    if suspended is None:
        return Caution(sentences)
    origins = {target.cluster: target.origin for target in objects}
    return Caution(sentences, suspended.name, partial(_suspend, screen, suspended, origins))


def _sentence(manager: Manager) -> str:
    source = f"; its source: {manager.source}" if manager.source else ""
    return f"{manager.name} {manager.effect}{source}"


async def _suspend(screen: MainView, manager: Manager, origins: Mapping[ClusterRef, str]) -> str:
    """Suspend a manager on the server of its objects and tell how to resume it; raises an error if that fails."""
    assert manager.target is not None, "only objects can be suspended"
    target = replace(manager.target, origin=origins.get(manager.target.cluster, ""))
    async for update in screen.shared.ask().live.perform("suspend", [target], {"suspended": True}):
        if isinstance(update, Finished) and update.failed:
            raise Trouble(update.text)
    return f"{manager.name} is suspended; H resumes it"
