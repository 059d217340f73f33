"""The choice of a pod's container before an action that needs one."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from tui.dialogs.choose import Choice, ChooseScreen
from tui.state.console_actions import Offer

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_CONTAINER_SUBRESOURCES = frozenset({"exec", "attach"})
"""An action that needs permission for one of these subresources runs in a container."""


async def choose_container(screen: MainView, offer: Offer) -> Offer | None:
    """Add the container to the offer: the selected one, the only one, or the user's choice.

    Returns None if the user cancels, and the same offer if it does not need a container.
    """
    needs_one = any(need.subresource in _CONTAINER_SUBRESOURCES for need in offer.action.needs)
    return await with_container(screen, offer) if needs_one else offer


async def with_container(screen: MainView, offer: Offer) -> Offer | None:
    """The offer with a container of its pod; None if the user cancels the choice."""
    target = offer.selection.objects[0]
    if target.container:
        return offer
    names = await screen.shared.backend().live.containers(target)
    chosen: list[str] | None = [names[0]]
    if len(names) > 1:
        title = f"{offer.action.title}: which container of {target.name}?"
        chosen = await screen.app.push_screen_wait(
            ChooseScreen(screen.shared, title, [Choice(name, name) for name in names])
        )
    if not chosen:
        return None
    return replace(offer, selection=replace(offer.selection, objects=(replace(target, container=chosen[0]),)))
