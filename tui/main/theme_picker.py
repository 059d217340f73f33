"""Lets the user choose a theme."""

from __future__ import annotations

from tui.main.base_screen import BaseScreen
from tui.widgets.messages import ThemeChosen


def pick_theme(screen: BaseScreen) -> None:
    """Open the list of themes; the one under the cursor is previewed."""
    from tui.dialogs.choose import Choice, ChooseScreen

    def preview(name: str) -> None:
        screen.app.theme = name

    current = screen.app.theme
    choices = [Choice(name, name) for name in sorted(screen.app.available_themes)]
    dialog = ChooseScreen(screen.shared, "Themes", choices, at=current, on_move=preview)
    screen.app.push_screen(dialog, lambda chosen: set_theme(screen, chosen[0]) if chosen else preview(current))


def set_theme(screen: BaseScreen, name: str) -> None:
    """Apply a theme and save the choice."""
    screen.app.theme = name
    screen.post_message(ThemeChosen(name))
