"""The command prompt, and the dialog that chooses a bookmark."""

from __future__ import annotations

from functools import cached_property, partial
from typing import TYPE_CHECKING, Any

from textual.screen import Screen
from textual.widget import Widget

from tui.main.base_screen import BaseScreen
from tui.main.navigation import Navigation
from tui.state.shared import describe_error
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.messages import Notice
from tui.widgets.notice_line import NoticeLine
from tui.widgets.strip_line import StripLine
from tui.widgets.text import format_count

if TYPE_CHECKING:
    from tui.main.commands import Commands


class CommandPrompt:
    """Asks for commands on any screen, and runs them on the main screen."""

    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._previous_focus: Widget | None = None
        self.navigation = Navigation(screen)

    @cached_property
    def commands(self) -> Commands:
        """The `:` commands, imported on first use."""
        from tui.main.commands import Commands

        return Commands(self._screen, self.navigation)

    @property
    def is_available(self) -> bool:
        """Whether the key opens the prompt; it does not in a dialog with fields, which it would cancel."""
        top = self._screen.app.screen
        return not (top.is_modal and top.query("Input"))

    async def ask(self, text: str = "") -> None:
        """Ask for a command; `text` is already typed. Open dialogs are cancelled."""
        from tui.widgets.prompt_line import Prompt, PromptLine, show_prompt

        start_worker(self._screen, self.commands.prepare, "prepare")
        prompt = Prompt(
            "command",
            text,
            ":pods kube-system /coredns   :ctx   :env   :pulse   :journal",
            on_submit=self._submit,
            on_cancel=self._focus_again,
            suggest=self.commands.complete,
            history=self.commands.typed.lines,
        )
        while (host := self._screen.app.screen).is_modal:
            host.dismiss()
        if not isinstance(host.focused, PromptLine):
            self._previous_focus = host.focused
        await host.query(PromptLine).remove()
        await show_prompt(host, prompt, before=_key_line(host))

    def _submit(self, text: str) -> None:
        self._focus_again()
        self.run(text)

    def run(self, text: str) -> None:
        """Run a command line."""
        # An earlier notice would look like the result of this command.
        for screen in self._screen.app.screen_stack:
            for notice in screen.query(NoticeLine):
                notice.dismiss()
        start_opening(self._screen, partial(self.commands.run, text), f":{text}")

    def _focus_again(self) -> None:
        widget = self._previous_focus
        # The main screen keeps its own focus.
        if widget is not None and widget.is_attached and widget.screen is not self._screen:
            widget.screen.set_focus(widget)

    def choose_bookmark(self) -> None:
        """Let the user choose a bookmark."""
        start_opening(self._screen, self._choose_bookmark, "Opening a bookmark")

    async def _choose_bookmark(self) -> None:
        from tui.dialogs.choose import Choice, ChooseScreen

        bookmarks, workspaces = self.commands.bookmarks.lines, self.commands.workspaces.all
        if not bookmarks and not workspaces:
            key = self._screen.shared.key("objects.bookmark", "B")
            self._screen.show_notice(Notice(f"no bookmarks yet: press {key} in a table to add one", "unknown"))
            return
        choices = [
            Choice(f"workspace {name}", name, f"workspace, {format_count(len(views), 'view')}")
            for name, views in workspaces.items()
        ]
        choices += [Choice(text, f":{text}") for text in bookmarks]
        chosen = await self._screen.app.push_screen_wait(
            ChooseScreen(self._screen.shared, "Bookmarks and workspaces", choices)
        )
        if chosen:
            await self.commands.run_saved(chosen[0])

    def show_next_view(self) -> None:
        """Open the next view of the workspace."""
        start_opening(self._screen, self.commands.workspaces.show_next, "Opening the next view")

    def keep_view(self, command: str) -> None:
        """Save a view as a bookmark."""
        try:
            self.commands.bookmarks.add(command)
        except Exception as error:
            self._screen.show_notice(Notice(describe_error(error)))
            return
        key = self._screen.shared.key("app.bookmarks", "b")
        self._screen.show_notice(Notice(f"bookmark added: :{command} – press {key} to list bookmarks", "ready"))


def _key_line(screen: Screen[Any]) -> str | None:
    """The selector of the line with keys at the bottom of a screen, None if it has none."""
    return next((f"#{line.id}" for line in screen.query(StripLine) if (line.id or "").endswith("keys")), None)
