"""The entries of the palette: the actions, with or without a key, and the `:` commands.

On other pages, it lists what their keys do instead of the actions.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from textual.screen import Screen

from tui.dialogs.palette import Entry, PaletteScreen
from tui.key_names import is_key
from tui.main.main_screen import MainScreen
from tui.state.command_parser import COMMANDS
from tui.state.console_actions import ALL_ACTIONS, Offer, describe_subjects, key_text, offers
from tui.themes.command_settings import UserCommand
from tui.widgets.messages import Notice

_ALSO_ACTIONS = frozenset({"backup", "catalogue"})
_WITH_ARGUMENTS = frozenset({"ctx", "env", "ns", "import", "apply", "find", "compare"})
"""Commands that the palette puts into the prompt."""


def open_palette(main: MainScreen) -> None:
    """Let the user choose an entry for the screen that is on top, and run it."""

    def run(entry: Entry | None) -> None:
        if entry is not None:
            main.app.call_later(entry.run)

    if not isinstance(main.app.screen, PaletteScreen):
        main.app.push_screen(PaletteScreen(main.shared, list(palette_entries(main))), run)


def palette_entries(main: MainScreen) -> Iterator[Entry]:
    """The entries for the screen that is on top."""
    top = main.app.screen
    entries = [*_entries_of_actions(main), *_user_entries(main)] if top is main else [*_entries_of_keys(top)]
    if main.running_operation:
        yield Entry("Cancel an operation", main.cancel_operation, "cancel-operation", target=main.running_operation)
    yield from entries
    for verb, title in COMMANDS.items() if not top.is_modal else ():
        if verb in _ALSO_ACTIONS and any(entry.id == verb and not entry.refusal for entry in entries):
            continue
        run = partial(main.prompt.ask, f"{verb} ") if verb in _WITH_ARGUMENTS else partial(main.prompt.run, verb)
        yield Entry(f"{title[0].upper()}{title[1:]}", run, verb, f":{verb}")


def _entries_of_actions(main: MainScreen) -> Iterator[Entry]:
    """The entries for actions: the selection's, then those of its environment and clusters, then all others.

    The others say what to select for them.
    """
    selected = main.actions.offers
    names = {offer.action.id for offer in selected}
    nearby = {offer.title: offer for offer in _nearby_offers(main) if offer.action.id not in names}
    yield from (_entry(main, offer, key_text(offer.action, main.shared.keys)) for offer in selected)
    yield from (_entry(main, offer, "") for offer in nearby.values())
    names |= {offer.action.id for offer in nearby.values()}
    for action in (action for action in ALL_ACTIONS if action.id not in names):
        advice = describe_subjects([action])
        explain = partial(main.show_notice, Notice(f"{action.title}: {advice}", "unknown"))
        yield Entry(action.title, explain, action.id, refusal=advice)


def _nearby_offers(main: MainScreen) -> Iterator[Offer]:
    """The actions for the selected line's environment and its clusters, unless they destroy or act on live objects."""
    selected = main.line
    if selected is None or not selected.has_document:
        return
    for line in main.tree_contents.lines():
        if line.kind in ("environment", "cluster") and line.key[0] == selected.key[0]:
            offered = offers(line, main.shared.permissions)
            yield from (offer for offer in offered if not offer.is_live and offer.action.danger != "destroys")


def _entry(main: MainScreen, offer: Offer, key: str) -> Entry:
    """An entry that acts on what it names, even if the selection has changed behind the palette."""
    run = partial(main.actions.start, offer)
    command = "" if offer.refusal else _command(main, offer)
    return Entry(offer.action.title, run, offer.action.id, key, offer.target, command, offer.refusal or "")


def _command(main: MainScreen, offer: Offer) -> str:
    """The equivalent command line, "" if there is none."""
    if offer.is_live and offer.selection.objects and main.shared.api is not None:
        return main.shared.api.live.command(offer.action.id, offer.selection.objects)
    return offer.command


def _user_entries(main: MainScreen) -> Iterator[Entry]:
    selected = main.selection_title

    def run(command: UserCommand) -> None:
        if main.selection_title == selected:
            main.actions.run_command(command)
        else:
            main.show_notice(Notice(f"{command.title}: {selected} is no longer selected", "degraded"))

    for command in main.actions.commands:
        line = (command.view or command.run).partition("\n")[0]
        yield Entry(command.title, partial(run, command), "command", command=line)


def _entries_of_keys(screen: Screen[object]) -> Iterator[Entry]:
    """An entry for each action that has a key on this page."""
    by_action = {active.binding.action: active for active in screen.active_bindings.values() if active.enabled}
    # What the page is for comes before the keys that move in it.
    for action, active in sorted(by_action.items(), key=lambda pair: pair[1].node is not screen):
        binding = active.binding
        if binding.description and action != "command_palette" and is_key(binding.key):
            run = partial(screen.app.run_action, action, active.node)
            yield Entry(binding.description, run, binding.id or action, screen.app.get_key_display(binding))
