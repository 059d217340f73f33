"""Converts a skin of k9s to a theme (derailed/k9s: internal/config/styles.go and color.go)."""

from __future__ import annotations

import tomllib
from typing import Any

from textual.color import Color, ColorParseError

from core.cli.k9s.files import Entry, Unusable
from themes import DIRECTORY

_SOURCES = {
    "text": ("body.fgColor", "cadetblue"),
    "background": ("body.bgColor", "black"),
    "accent": ("body.logoColor", "orange"),
    "title": ("frame.title.fgColor", "aqua"),
    "key": ("frame.menu.keyColor", "dodgerblue"),
    "match": ("frame.title.filterColor", "seagreen"),
    "border": ("frame.border.fgColor", "dodgerblue"),
    "focus": ("frame.border.focusColor", "lightskyblue"),
    "good": ("frame.status.newColor", "lightskyblue"),
    "working": ("frame.status.addColor", "dodgerblue"),
    "warn": ("frame.status.pendingColor", "darkorange"),
    "bad": ("frame.status.errorColor", "orangered"),
    "stale": ("frame.status.killColor", "mediumpurple"),
    "cursor": ("views.table.cursorBgColor", "aqua"),
}
"""The colours that a theme is made of: their fields in a skin, and k9s' defaults."""

_TERMINALS = "ansi_default"
_ON_BACKGROUND = tuple(role for role in _SOURCES if role not in ("text", "background", "border", "cursor"))
_MIN_CONTRAST = 0.15
_BLACK, _WHITE = Color(0, 0, 0), Color(255, 255, 255)


def theme_of(name: str, skin: Entry) -> dict[str, Any]:
    """The content of a theme's file; a skin without a background keeps that of the terminal."""
    if not isinstance(skin.get("k9s"), dict):
        raise Unusable("it has no colours below `k9s`")
    chosen = {role: _colour(skin["k9s"], *source) for role, source in _SOURCES.items()}
    text, background = chosen["text"], chosen["background"]
    dark = background.brightness < 0.5 if background else not text or text.brightness > 0.4
    ground, ink = background or (_BLACK if dark else _WHITE), text or (_WHITE if dark else _BLACK)
    # In k9s, some of these stand on colours of their own; here all stand on the background.
    faint = (role for role in _ON_BACKGROUND if (own := chosen[role]) and _contrast(own, ground) < _MIN_CONTRAST)
    chosen |= dict.fromkeys(list(faint), text)
    colours = {role: colour.hex if colour else _TERMINALS for role, colour in chosen.items()}
    theme = {"name": name, "dark": dark, **_main_colours(colours, ground, ink)}
    variables = _variables(colours, ground, chosen["cursor"] or ink)
    if not (text and background):
        base = tomllib.loads((DIRECTORY / "ansi.toml").read_text(encoding="utf-8"))
        theme |= {"ansi": True, **dict.fromkeys(("surface", "panel", "boost"), colours["background"])}
        variables = base["variables"] | variables
    return {**theme, "variables": variables, "tones": _tones(colours, ink.blend(ground, 0.35).hex)}


def _colour(skin: Entry, path: str, default: str) -> Color | None:
    """A colour of the skin; None for the terminal's own, which k9s also takes for a name that it does not know."""
    value: Any = skin
    for name in path.split("."):
        value = value.get(name) if isinstance(value, dict) else None
    try:
        colour = Color.parse(value.lower() if isinstance(value, str) and value else default)
    except ColorParseError:
        return None
    return colour if colour.a == 1 and colour.ansi is None else None


def _contrast(colour: Color, other: Color) -> float:
    return abs(colour.brightness - other.brightness)


def _main_colours(colours: dict[str, str], ground: Color, ink: Color) -> dict[str, str]:
    roles = {"primary": "key", "secondary": "working", "accent": "accent", "success": "good", "warning": "warn"}
    roles |= {"error": "bad", "foreground": "text", "background": "background"}
    raised = {"surface": ground.blend(ink, 0.05).hex, "panel": ground.blend(ink, 0.12).hex}
    return {field: colours[role] for field, role in roles.items()} | raised


def _variables(colours: dict[str, str], ground: Color, cursor: Color) -> dict[str, str]:
    """Text keeps its colour on the cursor's line here, so that line is only tinted."""
    tint = min(1.0, 0.18 / max(_contrast(cursor, ground), 0.01))
    return {
        "border-focused": colours["focus"],
        "border-resting": colours["border"],
        "cursor-background": ground.blend(cursor, tint).hex,
        "cursor-resting": ground.blend(cursor, tint / 2).hex,
    }


def _tones(colours: dict[str, str], dim: str) -> dict[str, str]:
    plain = {role: colours[role] for role in ("text", "good", "working", "warn", "stale", "accent")}
    styled = {
        "strong": ("bold", "text"),
        "title": ("bold", "title"),
        "bad": ("bold", "bad"),
        "key": ("bold", "key"),
        "badge": ("bold reverse", "accent"),
        "match": ("bold reverse", "match"),
        "term-a": ("bold underline", "working"),
        "term-b": ("bold underline", "warn"),
        "term-c": ("bold underline", "stale"),
    }
    return {**plain, "dim": dim, **{tone: f"{style} {colours[role]}" for tone, (style, role) in styled.items()}}
