"""The pages of the manual, and their sections, tables and code blocks."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]

PAGES = {
    str(path.relative_to(ROOT)): path.read_text(encoding="utf-8")
    for pattern in ("*.md", "docs/**/*.md", "examples/*.md")
    for path in sorted(ROOT.glob(pattern))
}
"""The text of each page, by its path in the repository."""


def prose(page: str) -> str:
    """A page without its code blocks."""
    return without_code(PAGES[page])


def without_code(text: str) -> str:
    return re.sub(r"^ *```.*?^ *```$", "", text, flags=re.MULTILINE | re.DOTALL)


def blocks(page: str, language: str) -> list[str]:
    """A page's code blocks in this language."""
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGES[page], re.MULTILINE | re.DOTALL)


def section(page: str, title: str) -> str:
    """The text from a heading to the next."""
    match = re.search(rf"^#+ {re.escape(title)}\n(.*?)(?=^#|\Z)", prose(page), re.MULTILINE | re.DOTALL)
    assert match, f"{page} has no section {title}"
    return match[1]


def row_names(text: str) -> list[str]:
    """The code with which table rows begin."""
    return re.findall(r"^\| `([^`]+)`", text, re.MULTILINE)


def table_rows(text: str, first_column: str) -> list[list[str]]:
    """The cells of all tables whose first column has this title."""
    tables = re.findall(rf"^\| {re.escape(first_column)} \|.*\n\| ---.*\n((?:\|.*\n)+)", text, re.MULTILINE)
    return [[cell.strip() for cell in re.split(r"(?<!\\)\|", row)[1:-1]] for row in "".join(tables).splitlines()]


def links(page: str) -> list[tuple[Path, str]]:
    """The file and the anchor of each link or picture that stays in the repository."""
    return link_targets(ROOT / page, prose(page))


def link_targets(source: Path, text: str) -> list[tuple[Path, str]]:
    targets = re.findall(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)]+))?\)", text)
    return [((source.parent / path).resolve() if path else source, anchor) for path, anchor in targets]
