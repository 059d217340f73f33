"""Detects characters that look like YAML syntax, as inserted by word processors, chats and web pages."""

from __future__ import annotations

import re
import unicodedata

_BLANKS = "\u00a0\u1680\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff"
_DASHES = "‐‑‒–—―−•‣◦▪●·"
_DOUBLE, _SINGLE = "“”„‟«»＂", "‘’‚‛‹›＇"

_LONGEST = 1000
"""Maximum number of checked characters per line; typed lines are shorter."""

_COMMENT = re.compile(r"(^|\s)#.*")

_MEANT: tuple[tuple[re.Pattern[str], str], ...] = (
    # In the indentation, and on both sides of separators.
    (re.compile(rf"(?:^|[-:,?])[ \t]*(?P<odd>[{_BLANKS}])|(?P<before>[{_BLANKS}])[ \t]*:"), "an ordinary space"),
    (re.compile(rf"^\s*(?P<odd>[{_DASHES}])(?=\s)"), "`-` before an item of a list"),
    (re.compile(rf"(?:^|[-:,\[{{])\s*(?P<odd>[{_DOUBLE}])"), 'straight quotes, `"`'),
    (re.compile(rf"(?:^|[-:,\[{{])\s*(?P<odd>[{_SINGLE}])"), "straight quotes, `'`"),
    (re.compile(r"^\s*(?:- +)?[\w.-]+\s*(?P<odd>[：﹕꞉])"), "`:` and a space"),
    (re.compile(r"(?P<odd>[，、])"), "`,` and a space"),
)
"""Patterns for wrong characters at places where YAML expects its own syntax, with the intended characters."""

_WRAPPINGS: tuple[tuple[re.Pattern[str], str, str], ...] = (
    (
        re.compile(r"\s*(```|~~~)"),
        "a line of Markdown, ``` or ~~~",
        "the document without that line and the one that closes it",
    ),
    (re.compile(r".*(\{\{|\{%)"), "a template placeholder, `{{…}}`", "the document that the template produces"),
    (re.compile(r"\s*(//|/\*)"), "a comment in another language, `//` or `/*`", "`#` before each line of a comment"),
    (re.compile(r"(<{7}|={7}|>{7})( |$)"), "a git conflict marker", "one of the two versions, without the markers"),
)
"""Lines that do not belong to a document."""


def look_alike(line: str, within: str | None = None) -> tuple[str, str] | None:
    """Find a character that only looks like YAML syntax; returns its description and what is allowed instead, or None.

    With `within`, only characters that also occur in that text count; elsewhere they may be intended.
    """
    line = _COMMENT.sub("", line[:_LONGEST])
    for pattern, meant in _MEANT:
        if found := pattern.search(line):
            group = "odd" if found["odd"] else "before"
            odd = found[group]
            if within is None or odd in within:
                return f"{describe_character(odd)} in column {found.start(group) + 1}", meant
    return None


def foreign_line(line: str) -> tuple[str, str] | None:
    """Describe a line that does not belong to a document, and what is allowed instead."""
    line = _COMMENT.sub("", line[:_LONGEST])
    return next(((found, allowed) for pattern, found, allowed in _WRAPPINGS if pattern.match(line)), None)


def describe_character(odd: str) -> str:
    """Describe a character by its name and, if it is visible, by itself."""
    name = f"{unicodedata.name(odd, 'control character').lower()}, U+{ord(odd):04X}"
    if odd.isprintable():
        return f"`{odd}` ({name})"
    looks = "looks like a space" if unicodedata.category(odd) == "Zs" else "cannot be seen"
    return f"a character that {looks} ({name})"
