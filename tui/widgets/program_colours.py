"""Maps the colours of programs to the theme, so that they are readable on every background."""

from __future__ import annotations

from collections.abc import Mapping

from rich.color import Color as TerminalColor
from rich.color import ColorSystem
from rich.style import Style
from textual.color import Color

from tui.widgets.text import Tone

_TONES: tuple[Tone, ...] = ("dim", "bad", "good", "warn", "working", "stale", "title", "text")
"""The tones for the eight colours of terminals, from black to white; the bright ones have the same."""

_BLACK = (0, 16)
"""The numbers of black, which programs use as the background of a terminal that they assume to be dark."""

_CONTRAST = 4.5
"""The least contrast of text to its background (WCAG 2.2, 1.4.3)."""

_STEPS = 8


def themed(program_style: Style, tones: Mapping[Tone, Style], background: TerminalColor | None) -> Style:
    """A program's style in colours of the theme.

    A background becomes reversed text: its colour is readable on the theme's background, so the reverse is, too.
    """
    painted = (
        program_style.bgcolor is not None
        and not program_style.bgcolor.is_default
        and program_style.bgcolor.number not in _BLACK
    )
    colour = program_style.bgcolor if painted and not program_style.reverse else program_style.color
    return Style(
        color=_themed_colour(colour, tones, background),
        bold=program_style.bold,
        dim=program_style.dim,
        italic=program_style.italic,
        underline=program_style.underline,
        strike=program_style.strike,
        reverse=painted or program_style.reverse,
    )


def _themed_colour(
    colour: TerminalColor | None, tones: Mapping[Tone, Style], background: TerminalColor | None
) -> TerminalColor | None:
    if colour is None or colour.is_default:
        return tones["text"].color
    if colour.is_system_defined:
        return tones[_TONES[(colour.number or 0) % len(_TONES)]].color
    if background is None or background.triplet is None:
        # The terminal's own palette: only its user knows which colours are readable there.
        return _themed_colour(colour.downgrade(ColorSystem.STANDARD), tones, background)
    return _readable(Color.from_rich_color(colour), tones["text"].color, background)


def _readable(colour: Color, text: TerminalColor | None, background: TerminalColor) -> TerminalColor:
    """The colour, with as much of the theme's text colour as it needs to stand out from the background."""
    plain, behind = Color.from_rich_color(text), Color.from_rich_color(background)
    mixtures = (colour.blend(plain, step / _STEPS) for step in range(_STEPS))
    return next((mixed for mixed in mixtures if contrast(mixed, behind) >= _CONTRAST), plain).rich_color


def contrast(first: Color, second: Color) -> float:
    """The contrast ratio of two colours, from 1 to 21 (WCAG 2.2, with 2.2 for the gamma of sRGB)."""
    darker, lighter = sorted(
        float(0.2126 * red**2.2 + 0.7152 * green**2.2 + 0.0722 * blue**2.2)
        for red, green, blue in (first.normalized, second.normalized)
    )
    return (lighter + 0.05) / (darker + 0.05)
