"""The Textual application: themes, the main screen, the first paint and what has to wait for it."""

from __future__ import annotations

import locale
import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, ClassVar

from textual.binding import Binding, BindingType
from textual.driver import Driver
from textual.events import Event, Key
from textual.filter import LineFilter
from textual.screen import Screen
from textual.theme import BUILTIN_THEMES, Theme

from themes import DIRECTORY
from tui.main.bindings import MAIN_IDS
from tui.main.main_screen import MainScreen
from tui.state.feeds import Connect
from tui.state.keymaps import K9S_KEYS, KEYMAPS, base_keys, k9s_hint
from tui.state.shared import SharedState, describe_error
from tui.state.start_options import StartOptions
from tui.terminal.copying import CopyingApp
from tui.terminal.driver import BlockingDriver
from tui.textual_internals import bindings_in, start_timer
from tui.themes.colourless import Colourless
from tui.themes.preferences import config_file, read_preferences, themes_directory
from tui.themes.stylesheet import QuickStylesheet
from tui.themes.theming import DEFAULT_THEME, ThemeError, chosen_theme, load_theme, load_themes
from tui.themes.user_themes import UserThemes
from tui.themes.view_settings import find_path_errors
from tui.widgets.background_work import start_worker
from tui.widgets.glyphs import glyphs_for
from tui.widgets.messages import Copy, Notice, ThemeChosen
from tui.widgets.notice_line import NoticeLine
from tui.widgets.untrusted_text import ControlFilter

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi

_THEME_SECONDS = 2.0
"""Seconds between two checks for changes in the user's own themes."""


def _language(environ: Mapping[str, str]) -> str:
    """The language of the user's locale: "ru" for ru_RU.UTF-8."""
    chosen = environ.get("LC_ALL") or environ.get("LC_CTYPE") or environ.get("LANG") or ""
    return chosen.partition("_")[0].partition(".")[0]


class GondolierApp(CopyingApp, inherit_bindings=False):
    """The console; `connect` returns the backend and is called only after the first paint."""

    TITLE = "Gondolier"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+p", "command_palette", "Palette", id="app.palette", priority=True),
        Binding("colon", "command", "Command", id="app.command", priority=True),
        Binding("question_mark", "help", "Help", id="app.help"),
        Binding("ctrl+u", "undo", "Undo the last change of an object", id="app.undo"),
        Binding("ctrl+q", "leave", "Quit", id="app.quit", priority=True, show=False),
        Binding("ctrl+z", "suspend_process", "Suspend the console", id="app.suspend", priority=True),
    ]

    # After one lost timer, Textual would ignore every further resize (`App._on_resize`).
    set_timer = start_timer

    def __init__(
        self,
        connect: Connect,
        *,
        environ: Mapping[str, str] = os.environ,
        shared: SharedState | None = None,
        first_paint: Callable[[], None] | None = None,
        first_view: Callable[[ConsoleApi], Awaitable[None]] | None = None,
        first: tuple[str, ...] = (),
        start_options: StartOptions | None = None,
    ) -> None:
        super().__init__(_language(environ), environ)
        self.stylesheet = QuickStylesheet(variables=self.theme_variables)
        self._preferences = read_preferences(config_file(environ))
        self._user_themes = UserThemes(themes_directory(environ))
        self.shared = shared or SharedState(glyphs_for(environ, locale.getpreferredencoding(False)))
        self.shared.contexts.groups = self._preferences.groups
        self.shared.aliases = self._preferences.aliases
        self.shared.workspaces = self._preferences.workspaces
        self.shared.views = self._preferences.views
        self._choose_keys()
        self.main = MainScreen(self.shared, connect, first, start_options)
        self.main.contexts.after_first_view = first_view
        # Textual lays a new screen out three times, and would paint each of them.
        self.main.holds_frames = True
        self._first_paint = first_paint
        self._theme_errors: list[ThemeError] = []
        self._last_notice = ""
        self._colourless = [Colourless()]
        self._controls = ControlFilter()
        self._choose_theme(chosen_theme(environ, self._preferences.theme))

    def _choose_keys(self) -> None:
        """Combine the keymap with the user's own keys, which take precedence."""
        preferences, shared = self._preferences, self.shared
        shared.keymap = preferences.keymap if preferences.keymap in KEYMAPS else "default"
        own_keys = [*preferences.keys.values(), *(command.key for command in preferences.commands)]
        self._base_keys = base_keys(shared.keymap, own_keys)
        shared.keys = {**self._base_keys, **preferences.keys}

    @property
    def takes_mouse(self) -> bool:
        """Whether the console gets the mouse, instead of the terminal."""
        return self._preferences.mouse

    def get_driver_class(self) -> type[Driver]:
        default_driver = super().get_driver_class()
        return BlockingDriver if issubclass(BlockingDriver, default_driver) else default_driver

    def get_default_screen(self) -> Screen[None]:
        return self.main

    def get_line_filters(self) -> Sequence[LineFilter]:
        # Textual chose its filters before the theme was set.
        if self.no_color and self.native_ansi_color:
            return [self._controls, *self._colourless]
        return [self._controls, *super().get_line_filters()]

    async def on_event(self, event: Event) -> None:
        if isinstance(event, Key):
            self.main.release_frames()
        await super().on_event(event)

    def on_ready(self) -> None:
        """Paint the first frame; after it, imports may take their time."""
        self.main.release_frames()
        if self._first_paint is not None:
            self._first_paint()
        self._load_other_themes()
        self._reload_themes()
        self.set_interval(_THEME_SECONDS, self._reload_themes)
        if self.shared.keys:
            # The main screen applies its own: Textual would unbind all actions that share a key with a changed one.
            self.set_keymap({name: keys for name, keys in self.shared.keys.items() if name not in MAIN_IDS})
        if self._preferences.keymap not in KEYMAPS:
            self._show_errors([f"unknown keymap {self._preferences.keymap!r} – choose one of {', '.join(KEYMAPS)}"])
        if self._preferences.keys:
            start_worker(self.main, self._check_keys, "keys")
        if self._preferences.commands:
            start_worker(self.main, self._bind_commands, "commands")
        if any(view.columns for view in self._preferences.views):
            start_worker(self.main, self._check_paths, "paths")
        self._show_errors([self._preferences.error, *map(str, self._theme_errors)])
        self.main.start()

    def _show_errors(self, errors: Iterable[str]) -> None:
        """Show errors in the user's configuration files in one notice; none of them is fatal.

        Errors are found one after the other; those still on the screen are repeated.
        """
        messages = [error for error in errors if error]
        if messages:
            current_notice = self.main.query_one(NoticeLine).text
            self._last_notice = "; ".join(
                [*([self._last_notice] if current_notice == self._last_notice and current_notice else []), *messages]
            )
            self.main.show_notice(Notice(self._last_notice, lasting=True))

    def on_notice(self, event: Notice) -> None:
        """Show a notice from a dialog, which has no line for it, on the screen behind."""
        lines = [line for screen in self.screen_stack for line in screen.query_children(NoticeLine)]
        if lines:
            lines[-1].show_notice(event)

    def on_theme_chosen(self, event: ThemeChosen) -> None:
        """Save the theme for the next session."""
        from tui.themes.saved_theme import save_theme

        path = config_file(self._environ)
        try:
            save_theme(path, event.name)
        except Exception as error:
            self.main.show_notice(Notice(describe_error(error)))
            return
        self._preferences = replace(self._preferences, theme=event.name)
        named = "; GONDOLIER_THEME overrides it" if self._environ.get("GONDOLIER_THEME") else ""
        self.main.show_notice(Notice(f"theme {event.name} was saved in {path}{named}", "ready"))

    async def _check_keys(self) -> None:
        """Report invalid keys, in the background because this imports every module of the console."""
        import asyncio

        from tui.keymap import bindings, find_keymap_errors, with_keys

        all_bindings = with_keys(await asyncio.to_thread(bindings), self._base_keys)
        self._show_errors(find_keymap_errors(self._preferences.keys, all_bindings))

    async def _check_paths(self) -> None:
        """Report invalid paths of columns, in the background because this imports their parser."""
        import asyncio

        self._show_errors(await asyncio.to_thread(find_path_errors, self._preferences.views))

    async def _bind_commands(self) -> None:
        """Bind the user's own commands, in the background because this imports every module."""
        import asyncio

        from tui.actions.command_keys import check_commands
        from tui.keymap import bindings, with_keys
        from tui.objects.object_lines import ObjectLines
        from tui.objects.objects_tab import ObjectsTab

        all_bindings = with_keys(await asyncio.to_thread(bindings), self.shared.keys)
        active = (type(self), MainScreen, ObjectsTab, ObjectLines)
        keys, errors = check_commands(self._preferences.commands, all_bindings, active)
        self.main.actions.bind_commands(keys)
        self._show_errors(errors)

    def _reload_themes(self) -> None:
        """Load changed user themes and apply the active one again."""
        themes, errors = self._user_themes.load_changed()
        for theme in themes:
            self.register_theme(theme)
            if theme.name in (self.theme, self._preferences.theme):
                self.theme = theme.name
                self.refresh_css()
        self._show_errors(map(str, errors))

    def open_url(self, url: str, *, new_tab: bool = True) -> None:
        """Open a URL in a graphical browser, or in the browser that shows the console."""
        if self.is_web:
            super().open_url(url, new_tab=new_tab)
        else:
            start_worker(self.screen, partial(self._open_in_browser, url), "browser", exclusive=False)

    async def _open_in_browser(self, url: str) -> None:
        from tui.terminal.browser import open_browser

        if await open_browser(url):
            self.screen.post_message(Notice(f"opened in the browser: {url}", "ready"))
            return
        self.post_message(Copy(url, url, "no graphical browser found"))

    def explain_key(self, event: Key) -> str:
        if self.shared.keymap == "k9s" or event.key not in K9S_KEYS:
            return super().explain_key(event)
        offered = {f"action.{offer.action.id}" for offer in self.main.actions.offers}
        here = [each for each in bindings_in(self.screen) if each.id in offered or not each.action.startswith("act(")]
        return k9s_hint(event.key, here) or super().explain_key(event)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return self.main.prompt.is_available if action == "command" else True

    async def action_command(self) -> None:
        await self.main.prompt.ask()

    def action_undo(self) -> None:
        self.main.prompt.run("undo")

    def action_help(self) -> None:
        """Show the keys of the focused widget and, on the main screen, the actions for the selection."""
        from tui.main.help import basic_rows, offer_rows, other_action_rows, refusal_rows
        from tui.main.help_screen import HelpScreen, sections_of

        actions, keys = self.main.actions, self.shared.keys
        sections = sections_of(self.screen, keys)
        if self.screen is self.main:
            selection = f"On {self.main.selection_title}", offer_rows(actions.offers, keys)
            others = "On other lines", other_action_rows(actions.offers, keys)
            refused = "Not available now", refusal_rows(actions.offers, keys)
            own = "Your commands", actions.command_rows
            sections = [("Getting around", basic_rows(keys)), selection, own, *sections, refused, others]
        self.push_screen(HelpScreen(self.shared, sections))

    def action_command_palette(self) -> None:
        from tui.main.palette import open_palette

        open_palette(self.main)

    def action_suspend_process(self) -> None:
        from tui.terminal.handover import suspend_to_shell

        try:
            suspend_to_shell(self)
        except Exception as error:
            self.screen.post_message(Notice(describe_error(error), "unknown"))

    async def action_leave(self) -> None:
        self.main.action_leave()

    async def action_quit(self) -> None:
        """Quitting from the palette asks the same question as the key."""
        self.main.action_leave()

    def _choose_theme(self, name: str) -> None:
        """Load only the chosen theme before the first paint; Textual's own themes lack the tones and are removed."""
        theme = self._first_theme(name)
        self.register_theme(theme)
        self.theme = theme.name
        for builtin in BUILTIN_THEMES:
            self.unregister_theme(builtin)

    def _first_theme(self, name: str) -> Theme:
        """Find a theme by name, the user's own before the shipped ones; falls back to the default theme."""
        for directory in (themes_directory(self._environ), DIRECTORY):
            path = directory / f"{name}.toml"
            if path.is_file():
                try:
                    return load_theme(path)
                except ThemeError as error:
                    self._theme_errors.append(error)
        user_themes, _ = load_themes(sorted(themes_directory(self._environ).glob("*.toml")))
        for theme in user_themes:
            if theme.name == name:
                return theme
        if not self._theme_errors:
            names = ", ".join(
                sorted({*(file.stem for file in DIRECTORY.glob("*.toml")), *(theme.name for theme in user_themes)})
            )
            self._theme_errors.append(ThemeError(f"unknown theme {name!r} – choose one of {names}"))
        return load_theme(DIRECTORY / f"{DEFAULT_THEME}.toml")

    def _load_other_themes(self) -> None:
        themes, errors = load_themes(sorted(DIRECTORY.glob("*.toml")))
        for theme in themes:
            if theme.name != self.theme:
                self.register_theme(theme)
        self._theme_errors += errors
