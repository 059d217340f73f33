"""The text of the catalogue: the list of applications by category, and the details of one."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from core.model.catalogue.entry import Entry, Parameter
from core.model.catalogue.expansion import describe_allowed
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, cell, fit, format_count, spread, wrap_text

KEYS = (
    ("enter", "Add"),
    ("/", "Filter"),
    ("c", "Category"),
    ("t", "Tag"),
    ("tab", "Details"),
    ("esc", "Back"),
)
"""The keys of the catalogue."""

_FIRST_CATEGORIES = ("Applications", "Databases", "Web")
_NAME_WIDTH = 13
_LABEL_WIDTH = _NAME_WIDTH + 3


@dataclass(frozen=True, slots=True)
class CatalogueFilter:
    """Selects entries by category, by tag and by words in their texts; None and "" select all."""

    category: str | None = None
    tag: str | None = None
    text: str = ""

    @property
    def description(self) -> str:
        """The active filters, "" if there are none."""
        parts = (self.category, f"tag {self.tag}" if self.tag else "", f"/{self.text}" if self.text else "")
        return "   ".join(part for part in parts if part)


@dataclass(frozen=True, slots=True)
class CatalogueRow:
    """A line of the list: the heading of a category, or an entry."""

    category: str
    entry: Entry | None = None


def catalogue_rows(entries: Sequence[Entry]) -> list[CatalogueRow]:
    """The entries, which must be sorted by category, with a heading for each; the most wanted ones come first."""
    entries = sorted(entries, key=lambda entry: entry.category not in _FIRST_CATEGORIES)
    return [
        row
        for category, members in groupby(entries, lambda entry: entry.category)
        for row in (CatalogueRow(category), *(CatalogueRow(category, entry) for entry in members))
    ]


def row_line(row: CatalogueRow, width: int, glyphs: Glyphs) -> Line:
    """The text of a heading, or of an entry with its id on the right."""
    if row.entry is None:
        return fit((Span(glyphs.fold(row.category), "strong"),), width, glyphs.ellipsis)
    left: Line = (Span(f"  {glyphs.fold(row.entry.title)}"),)
    return spread(left, (Span(f"{row.entry.id} ", "dim"),), width, glyphs.ellipsis)


def catalogue_heading(environment: str, filter: CatalogueFilter, count: int) -> Line:
    """The environment to add to, the number of listed entries, and the filter."""
    target = f" for {environment}" if environment else ""
    applications = format_count(count, "application")
    return (Span(f" Catalogue{target}", "title"), Span(f"   {applications}   "), Span(filter.description, "accent"))


def categories(entries: Sequence[Entry]) -> list[tuple[str, int]]:
    """The categories with their number of entries."""
    return sorted(_count_ignoring_case([entry.category] for entry in entries))


def tags(entries: Sequence[Entry]) -> list[tuple[str, int]]:
    """The tags with their number of entries, the most frequent first."""
    counts = _count_ignoring_case(entry.tags for entry in entries)
    return sorted(counts, key=lambda pair: (-pair[1], pair[0].lower()))


def _count_ignoring_case(names_by_entry: Iterable[Sequence[str]]) -> list[tuple[str, int]]:
    """Each name in its most frequent spelling, with its number of entries; the filter also ignores case."""
    spellings: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for names in names_by_entry:
        for lowered, name in {name.lower(): name for name in names}.items():
            spellings[lowered][name] += 1
    return [(counts.most_common(1)[0][0], counts.total()) for counts in spellings.values()]


def row_details(row: CatalogueRow | None, width: int, glyphs: Glyphs) -> list[Line]:
    """The details of the row under the cursor."""
    if row is None:
        return [EMPTY]
    if row.entry is None:
        return [(Span(glyphs.fold(row.category), "strong"),), (Span("select an application", "dim"),)]
    return list(_entry_lines(row.entry, width, glyphs))


def _entry_lines(entry: Entry, width: int, glyphs: Glyphs) -> Iterator[Line]:
    yield (Span(glyphs.fold(entry.title), "strong"), Span(f"   {entry.id}", "dim"))
    yield from wrap_text(EMPTY, glyphs.fold(entry.description), width)
    yield EMPTY
    for label, text in _facts(entry):
        yield from wrap_text((Span(f"{label:<{_LABEL_WIDTH}}", "dim"),), glyphs.fold(text), width)
    yield from _included_lines(entry, width, glyphs)
    if entry.parameters:
        yield EMPTY
        yield (Span("Parameters", "strong"),)
    for name, parameter in entry.parameters.items():
        yield from _parameter_lines(name, parameter, width, glyphs)


def _facts(entry: Entry) -> Iterator[tuple[str, str]]:
    yield "image", entry.image or "one for each pod"
    yield "licence", entry.licence
    yield "tags", ", ".join(entry.tags)


def _included_lines(entry: Entry, width: int, glyphs: Glyphs) -> Iterator[Line]:
    """The pods that the entry consists of, and the applications that it needs."""
    texts = [f"{pod.name}: {format_count(pod.replicas, 'replica')} of {pod.entry}" for pod in entry.pods]
    texts += [
        f"{dependency}, unless the parameter {name} names an existing one"
        for name, dependency in entry.required_entries.items()
    ]
    if texts:
        yield EMPTY
        yield (Span("Includes", "strong"),)
    for text in texts:
        yield from wrap_text((Span("  "),), glyphs.fold(text), width)


def _parameter_lines(name: str, parameter: Parameter, width: int, glyphs: Glyphs) -> Iterator[Line]:
    prefix: Line = (Span("  "), Span(f"{cell(name, _NAME_WIDTH, glyphs.ellipsis)} ", "strong"))
    title = "" if parameter.title.lower() == name else f"{parameter.title}: "
    yield from wrap_text(prefix, glyphs.fold(title + parameter.help), width)
    # A text parameter's allowed values are only described by its help, which is not repeated.
    allowed = describe_allowed(parameter)
    values = ("" if allowed == parameter.help else allowed) + _default_text(parameter)
    yield from wrap_text((Span(" " * _LABEL_WIDTH),), glyphs.fold(values.removeprefix("; ")), width, "dim")


def _default_text(parameter: Parameter) -> str:
    if parameter.entry:
        return f"; by default {parameter.entry} is added too"
    if parameter.required:
        return "; required"
    return "" if parameter.default is None else f"; default: {_value_text(parameter.default)}"


def _value_text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)
