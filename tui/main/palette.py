"""The command palette: the available actions of the selection, with or without a key, and the `:` commands.

On other pages, it lists what their keys do.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from textual.command import DiscoveryHit, Hit, Hits, Provider
from textual.screen import Screen

from tui.key_names import is_key
from tui.main.main_screen import MainScreen
from tui.state.command_parser import COMMANDS
from tui.state.console_actions import Offer
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.untrusted_text import plain_markup

_ID_MATCH_SCORE = 0.01
"""The score of a match by id or command: it is listed below matches by title."""


@dataclass(frozen=True, slots=True)
class _Entry:
    """An entry of the palette; `help` is the equivalent command."""

    text: str
    run: Callable[[], object]
    help: str
    id: str

    def matches_id(self, query: str) -> bool:
        """Whether the id or the command contains all words of the query, for users who do not know the title."""
        words = f"{self.id} {self.help}".lower()
        return all(word in words for word in query.lower().split())


class ActionsProvider(Provider):
    """Provides the actions that are available now."""

    async def discover(self) -> Hits:
        for entry in self._entries():
            yield DiscoveryHit(plain_markup(entry.text), entry.run, help=plain_markup(entry.help))

    async def search(self, query: str) -> Hits:
        matcher = self.matcher(query)
        for entry in self._entries():
            score = matcher.match(entry.text) or _ID_MATCH_SCORE * entry.matches_id(query)
            if score > 0:
                yield Hit(score, matcher.highlight(plain_markup(entry.text)), entry.run, help=plain_markup(entry.help))

    def _entries(self) -> Iterator[_Entry]:
        screen = self.screen
        if not isinstance(screen, MainScreen):
            yield from _entries_of_keys(screen)
            return
        for offer in screen.actions.offers:
            if offer.refusal is None:
                run = partial(screen.action_act, offer.action.id)
                yield _Entry(f"{offer.action.title}: {offer.target}", run, _command(screen, offer), offer.action.id)
        for command in screen.actions.commands:
            line = (command.view or command.run).partition("\n")[0]
            yield _Entry(command.title, partial(screen.actions.run_command, command), line, "command")
        for verb, title in COMMANDS.items():
            yield _Entry(f"{title[0].upper()}{title[1:]}", partial(_run, screen, verb), f":{verb}", verb)


def _entries_of_keys(screen: Screen[object]) -> Iterator[_Entry]:
    """An entry for each action that has a key on this page."""
    by_action = {active.binding.action: active for active in screen.active_bindings.values() if active.enabled}
    # What the page is for comes before the keys that move in it.
    for action, active in sorted(by_action.items(), key=lambda pair: pair[1].node is not screen):
        binding = active.binding
        if binding.description and action != "command_palette" and is_key(binding.key):
            run = partial(screen.app.run_action, action, active.node)
            yield _Entry(binding.description, run, screen.app.get_key_display(binding), binding.id or action)


def _command(screen: MainScreen, offer: Offer) -> str:
    """The equivalent command line, "" if there is none."""
    if offer.is_live and offer.selection.objects and screen.shared.api is not None:
        return screen.shared.api.live.command(offer.action.id, offer.selection.objects)
    return offer.command


def _run(screen: MainScreen, verb: str) -> None:
    """Run a command; one that needs an argument is put into the prompt."""
    if verb in ("ctx", "env", "ns", "import"):
        start_worker(screen, partial(screen.action_command, f"{verb} "), "palette", exclusive=False)
    else:
        start_opening(screen, partial(screen.prompt.commands.run, verb), "palette", exclusive=False)
