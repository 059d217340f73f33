"""Reads the catalogue's entries, once for each process, and checks documents against them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib.metadata import EntryPoint, entry_points
from importlib.resources import files
from importlib.resources.abc import Traversable
from pathlib import Path

from pydantic import ValidationError

from core.catalogue.classes.application import DockerApplication
from core.catalogue.classes.class_entry import ClassEntry
from core.catalogue.entry_file import read_entry
from core.model.base import CUSTOM_ERROR, dotted_path
from core.model.catalogue.entry import Entry, EntryFailed, Parameter
from core.model.catalogue.entry_checks import entry_contradictions
from core.model.catalogue.expansion import expand, expand_pod, expansion_contradictions
from core.model.checks.declaration import contradictions
from core.model.contradiction import Contradiction
from core.model.environment import Environment
from core.model.parsing.schema_lookup import look_up
from core.model.parsing.yaml_reader import read
from core.model.ports.connections import connection_contradictions
from core.model.problem import DocumentError
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod
from core.store.settings import settings_file
from core.support.errors import Refusal

_PACKAGE = files("core.catalogue")

ENTRY_POINTS = "gondolier.applications"
"""The group of entry points with which packages add applications: each is an `Entry`, its data, or a
`DockerApplication` class."""


@dataclass(slots=True)
class Library:
    """The entries by id; `troubles` has a message for each invalid entry, which does not affect the others."""

    entries: dict[str, Entry] = field(default_factory=dict)
    troubles: list[str] = field(default_factory=list)

    def add(self, source: str, data: object) -> None:
        """Add an entry; it replaces one with the same id, so that the user's own entries take precedence."""
        try:
            entry = _to_entry(data)
        except ValidationError as error:
            self.troubles.append(f"{source}: {_explain(error)}")
            return
        problems = [
            f"{source}: {dotted_path(problem.path)}: found {problem.found}; allowed: {problem.allowed}"
            for problem in entry_contradictions(entry)
        ]
        self.troubles += problems
        if not problems:
            self.entries[entry.id] = entry

    def add_file(self, file: Traversable, shared: Mapping[str, Parameter]) -> None:
        """Add the entry in a file."""
        try:
            entry = read_entry(file.read_bytes(), str(file), shared)
        except DocumentError as error:
            self.troubles += map(str, error.problems)
        except OSError as error:
            self.troubles.append(f"{file}: cannot be read: {error.strerror}")
        else:
            self.entries[entry.id] = entry


def _to_entry(data: object) -> Entry:
    if isinstance(data, type) and issubclass(data, DockerApplication):
        return ClassEntry.of(data)
    return data if isinstance(data, Entry) else Entry.model_validate(data)


def _explain(error: ValidationError) -> str:
    """A message about the first problem in an entry's data; there is no file with a line to refer to."""
    first = error.errors(include_url=False, include_input=False)[0]
    path = tuple(first["loc"])
    where = dotted_path(path) or "entry"
    if first["type"] == "extra_forbidden":
        return f"{where}: unknown field"
    allowed = first["msg"] if first["type"] == CUSTOM_ERROR else look_up(Entry, None, path).allowed
    return f"{where}: wrong or missing; allowed: {allowed}"


@cache
def library() -> Library:
    """All entries: first Gondolier's, then those of packages, then the user's own."""
    loaded, shared = Library(), _shared_parameters()
    for file in sorted((_PACKAGE / "entries").iterdir(), key=lambda file: file.name):
        if file.name.endswith(".yaml"):
            loaded.add_file(file, shared)
    for source, data in _load_installed(loaded):
        loaded.add(source, data)
    for file in _user_files(settings_file().parent / "catalogue", loaded):
        loaded.add_file(file, shared)
    return loaded


def entries(category: str | None = None, tag: str | None = None, text: str | None = None) -> list[Entry]:
    """The listed entries that match, sorted by category and title; the search ignores case."""
    matching = [entry for entry in library().entries.values() if entry.listed and _matches(entry, category, tag, text)]
    return sorted(matching, key=lambda entry: (entry.category, entry.title))


def _matches(entry: Entry, category: str | None, tag: str | None, text: str | None) -> bool:
    searchable = " ".join((entry.id, entry.title, entry.description, *entry.tags)).lower()
    return (
        (category is None or category.lower() == entry.category.lower())
        and (tag is None or tag.lower() in (entry_tag.lower() for entry_tag in entry.tags))
        and (text is None or all(word in searchable for word in text.lower().split()))
    )


def expand_applications(environment: Environment) -> Environment:
    """The environment with its catalogue applications expanded.

    Raises:
        Refusal: the document no longer matches the catalogue, which has changed since the document was checked.
    """
    mistakes = find_mistakes(environment)
    if mistakes:
        problems = "; ".join(
            f"{dotted_path(contradiction.path)}: {contradiction.found}; allowed: {contradiction.allowed}"
            for contradiction in mistakes
        )
        raise Refusal(f"the document does not match the catalogue: {problems}", where=environment.name)
    return expand(environment, library().entries)


def with_known_replicas(pod: KubernetesPod) -> KubernetesPod:
    """The pod with its effective number of replicas; unchanged if it no longer matches the catalogue."""
    if "replicas" in pod.model_fields_set or not any(application.catalogue for application in pod.applications):
        return pod.with_default_replicas()
    return as_expanded(pod)


def as_expanded(pod: KubernetesPod) -> KubernetesPod:
    """The pod with its catalogue applications filled in; unchanged if it no longer matches the catalogue."""
    try:
        return expand_pod(pod, library().entries)
    except (ValueError, EntryFailed):
        return pod


def find_mistakes(declaration: Declaration) -> list[Contradiction]:
    """The problems of a document's catalogue applications and, if there are none, of their connections."""
    entry_mistakes = list(expansion_contradictions(declaration, library().entries))
    if entry_mistakes:
        return entry_mistakes
    expanded = expand(declaration, library().entries)
    reported_paths = {contradiction.path for contradiction in contradictions(declaration)}
    new = [contradiction for contradiction in contradictions(expanded) if contradiction.path not in reported_paths]
    return [*new, *connection_contradictions(expanded)]


def _shared_parameters() -> dict[str, Parameter]:
    """The shared parameters, which entries name in `uses`."""
    data = read((_PACKAGE / "common.yaml").read_text(encoding="utf-8")).data
    return {name: Parameter.model_validate(parameter) for name, parameter in data.items()}


def _load_installed(loaded: Library) -> Iterator[tuple[str, object]]:
    for point in sorted(entry_points(group=ENTRY_POINTS), key=lambda point: point.name):
        yield from _load(point, loaded)


def _load(point: EntryPoint, loaded: Library) -> Iterator[tuple[str, object]]:
    try:
        yield f"entry point {point.name}", point.load()
    except Exception as error:
        loaded.troubles.append(f"entry point {point.name} ({point.value}): {type(error).__name__}: {error}")


def _user_files(folder: Path, loaded: Library) -> list[Path]:
    """The files of the user's own entries."""
    try:
        return sorted(file for file in folder.iterdir() if file.suffix.lower() in (".yaml", ".yml"))
    except FileNotFoundError:
        return []
    except OSError as error:
        loaded.troubles.append(f"{folder}: cannot be read: {error.strerror}")
        return []
