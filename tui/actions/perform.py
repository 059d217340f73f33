"""Runs the action that the user chose: asks for confirmation, calls the core and shows the progress."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from core.api.objects import Target
from core.api.operations import EditConflict, Replaced, Unconfirmed
from tui.actions.container import choose_container
from tui.actions.guardrails import confirm_removals
from tui.actions.managers import caution_text
from tui.actions.object_text import show_text
from tui.actions.operate import operate
from tui.actions.show import VIEW_ACTIONS
from tui.actions.why import why
from tui.dialogs.ask import AskScreen
from tui.dialogs.form import Field
from tui.dialogs.questions import guardrail_field, live_fields, live_question, port_field
from tui.documents.conflict_screen import Conflict, ConflictScreen, Resolution
from tui.state.console_actions import Offer
from tui.state.operations import with_undo_key
from tui.state.shared import describe_error
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_SECRET_NOTE = "stringData is plain text; data, for binary values, is base64; what you leave hidden stays as it is"


async def perform(screen: MainView, chosen: Offer, presets: Mapping[str, str] | None = None) -> None:
    """Run an action, after a confirmation if it changes something; `presets` fill in an operation's arguments.

    Raises:
        Trouble: the core refused the action or failed.
    """
    offer = await choose_container(screen, _with_origins(screen, chosen))
    if offer is None:
        return
    name = offer.action.id
    if offer.action.shows and not offer.action.parameters:
        offer = await _confirm_guardrail(screen, offer)
        if offer is None:
            return
    if name in VIEW_ACTIONS:
        await VIEW_ACTIONS[name](screen, offer)
    elif name in ("describe", "yaml"):
        show_text(screen, offer, perform)
    elif name == "why":
        await why(screen, offer, perform)
    elif name == "edit":
        await _edit(screen, offer)
    elif name == "forward":
        await _forward(screen, offer)
    elif offer.is_live:
        await operate(screen, offer, presets)
    else:
        from tui.actions.declared import perform_declared

        await perform_declared(screen, offer)


def _with_origins(screen: MainView, offer: Offer) -> Offer:
    """Bind targets that are not table rows, such as a namespace in the tree, to the server that is displayed."""
    contexts = screen.shared.contexts
    objects = (
        replace(target, origin=target.origin or contexts.origin_of(target.cluster))
        for target in offer.selection.objects
    )
    return replace(offer, selection=replace(offer.selection, objects=tuple(objects)))


async def _confirm_guardrail(screen: MainView, offer: Offer) -> Offer | None:
    """Let the user type what a guardrail asks for before a view without a dialog; None if the user cancels."""
    if not offer.text_to_type:
        return offer
    objects = offer.selection.objects
    confirmation = live_question(
        offer, screen.shared.backend().live.command(offer.action.id, objects) if objects else ""
    )
    values = await screen.app.push_screen_wait(
        AskScreen(screen.shared, confirmation, [guardrail_field(offer.text_to_type)])
    )
    return None if values is None else offer.confirmed


async def _forward(screen: MainView, offer: Offer) -> None:
    """Forward a local port to the object."""
    target = offer.selection.objects[0]
    live = screen.shared.backend().live
    confirmation = live_question(offer, live.command("forward", [target], None))
    fields = live_fields(offer)

    async def ports() -> Sequence[Field]:
        remote = next(field for field in fields if field.name == "remote")
        try:
            return [port_field(remote, await live.ports(target))]
        except Exception as error:
            return [replace(remote, help=f"cannot list the ports: {describe_error(error)}")]

    values = await screen.app.push_screen_wait(AskScreen(screen.shared, confirmation, fields, ports))
    if values is None:
        return
    target = offer.confirmed.selection.objects[0]
    forward = await live.forward(target, int(values["remote"] or 0), int(values["local"] or 0))
    text = f"forwarding {forward.url} to {target.name}:{forward.remote}; :forwards lists and stops port-forwards"
    screen.show_notice(Notice(text, "ready"))


async def _edit(screen: MainView, offer: Offer) -> None:
    """Edit the object in the user's editor until the server accepts it or the user cancels."""
    from tui.terminal.editor import edit_text

    live, target = screen.shared.backend().live, offer.selection.objects[0]
    base, caution = await asyncio.gather(live.editable(target), caution_text(screen, offer))
    unchanged, notes = base, [f"{target} of {target.cluster}: close the file unchanged to cancel", *caution]
    text, is_secret = base, target.kind.built_in == "Secret"
    notes += [_SECRET_NOTE] if is_secret else []
    edit = partial(edit_text, screen.app, variable="KUBE_EDITOR", in_memory=is_secret)
    while (text := await edit(text, f"{target.name}.yaml", notes)) not in (unchanged, ""):
        try:
            answer = await _replace(screen, offer, base, text)
        except Exception as error:
            unchanged, notes = text, [describe_error(error), "correct the error, or close the file unchanged to cancel"]
            continue
        if isinstance(answer, EditConflict):
            if (resolution := await _resolve(screen, target, answer)) is None:
                return
            merged = answer.merged if resolution == "merge" else None
            base, text, unchanged = answer.theirs, merged or answer.mine, ""
            notes = ["based on the latest version: save to apply your changes, or empty the file to cancel"]
            continue
        screen.show_notice(Notice(with_undo_key(f"{target} updated", answer.undo, screen.shared.keys), "ready"))
        return
    screen.show_notice(Notice(f"{target} not changed", "unknown"))


async def _replace(screen: MainView, offer: Offer, base: str, text: str) -> Replaced | EditConflict:
    """Save an edit; one that scales down may need a confirmation for the pods or their claims."""
    live = screen.shared.backend().live
    try:
        return await live.replace(offer.selection.objects[0], base, text)
    except Unconfirmed as needed:
        targets = await confirm_removals(screen, offer, needed)
        if targets is None:
            raise
        return await live.replace(targets[0], base, text)


async def _resolve(screen: MainView, target: Target, conflict: EditConflict) -> Resolution | None:
    """Let the user resolve a conflict with a change that somebody else made meanwhile."""
    sides = Conflict(f"{target}", conflict.message, conflict.base, conflict.mine, conflict.theirs)
    resolutions: tuple[Resolution, ...] = ("edit",) if conflict.merged is None else ("merge", "edit")
    return await screen.app.push_screen_wait(ConflictScreen(screen.shared, sides, resolutions))
