"""Shows the values of a Secret: one as it is, or all of them quoted."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import TYPE_CHECKING

from core.support.errors import Refusal
from tui.dialogs.choose import Choice, ChooseScreen
from tui.dialogs.text import TextScreen
from tui.dialogs.value import ValueScreen, describe_value, value_text
from tui.state.console_actions import Offer

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_ALL = ""


async def reveal(screen: MainView, offer: Offer) -> None:
    """Let the user choose one of the values, or all of them."""
    target = offer.selection.objects[0]
    values = await screen.shared.backend().live.secret(target)
    if not values:
        raise Refusal(f"{target} has no values")
    await show_values(screen, str(target.cluster), target.name, values)


async def show_values(screen: MainView, place: str, owner: str, values: Mapping[str, bytes]) -> None:
    """Show a secret value; if there are several, let the user choose which."""
    chosen = await _choose(screen, owner, values)
    if chosen == _ALL:
        screen.app.push_screen(
            TextScreen(screen.shared, f"values of {owner}", lambda: _quoted(values), "yaml").at(place)
        )
    elif chosen is not None:
        screen.app.push_screen(ValueScreen(screen.shared, owner, chosen, values[chosen]).at(place))


async def _choose(screen: MainView, name: str, values: Mapping[str, bytes]) -> str | None:
    """The name of a value, None if the user cancels; a single one is not asked for."""
    if len(values) == 1:
        return next(iter(values))
    choices = [Choice(key, key, describe_value(value)) for key, value in sorted(values.items())]
    choices.append(Choice(_ALL, "all values, in quotes"))
    dialog = ChooseScreen(screen.shared, f"Values of {name}", choices, at=choices[0].value)
    chosen = await screen.app.push_screen_wait(dialog)
    return chosen[0] if chosen else None


async def _quoted(values: Mapping[str, bytes]) -> str:
    return "\n".join(f"{name}: {_quote(value)}" for name, value in sorted(values.items()))


def _quote(value: bytes) -> str:
    text = value_text(value)
    return describe_value(value) if text is None else json.dumps(text, ensure_ascii=False)
