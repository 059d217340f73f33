"""Helpers for messages: suggestions for mistyped names, and plurals after numbers."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

DOCUMENT_SUFFIXES = (".yaml", ".yml", ".json")
"""A word that ends like this is a file, where a name was expected."""


def did_you_mean(word: str, names: Iterable[str], otherwise: str = "") -> str:
    """A question with the most similar of the other names, whatever their case; `otherwise` if none is similar."""
    from difflib import get_close_matches

    by_lower_case = {name.lower(): name for name in names if name != word}
    similar = get_close_matches(word.lower(), by_lower_case, n=1)
    return f"did you mean `{by_lower_case[similar[0]]}`?" if similar else otherwise


def name_advice(word: str, names: Iterable[str], heading: str) -> str:
    """The advice for an unknown name: the first names under a heading such as "its clusters", and a similar one."""
    known = list(names)
    listed = ", ".join([*known[:10], f"and {len(known) - 10} more"] if len(known) > 12 else known)
    return " – ".join(filter(None, (f"{heading}: {listed or 'none'}", did_you_mean(word, known))))


def counted(number: int, noun: str) -> str:
    """A number with a noun whose plural adds an s: "1 pod", "3 pods"."""
    return f"{number} {noun}" + ("" if number == 1 else "s")


def listed(names: Sequence[str], most: int = 6) -> str:
    """The first names, and the number of the others."""
    rest = len(names) - most
    return f"{', '.join(names[:most])} and {rest} more" if rest > 1 else ", ".join(names)
