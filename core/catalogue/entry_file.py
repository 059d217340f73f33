"""Reads an entry of the catalogue from its file."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import Field

from core.model.base import suggestion
from core.model.catalogue.entry import Entry, Parameter
from core.model.catalogue.entry_checks import entry_contradictions
from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.validation import problem_at, to_problem, validate
from core.model.parsing.yaml_reader import Tree, UnreadableYaml, read
from core.model.problem import DocumentError, Problem


class _EntryFile(Entry):
    """An entry as written in a file: `uses` names shared parameters."""

    uses: tuple[str, ...] = Field((), description="a list of parameters that many entries share")


def read_entry(data: bytes, file: str, shared: Mapping[str, Parameter]) -> Entry:
    """The entry in a file.

    Raises:
        DocumentError: the entry is invalid; it lists every problem with its line.
    """
    tree = _read_tree(data, file)
    parsed, problems = validate(_EntryFile, tree, file)
    if parsed is None or problems:
        raise DocumentError(problems)
    for index, name in enumerate(parsed.uses):
        if name not in shared:
            allowed = f"one of {', '.join(shared)}{suggestion(name, shared)}"
            raise DocumentError([problem_at(tree, file, ("uses", index), f'"{name}"', allowed)])
    entry = _with_shared_parameters(parsed, {name: shared[name] for name in parsed.uses})
    if contradictions := [
        problem_at(tree, file, contradiction.path, contradiction.found, contradiction.allowed)
        for contradiction in entry_contradictions(entry)
    ]:
        raise DocumentError(contradictions)
    return entry


def _read_tree(data: bytes, file: str) -> Tree:
    try:
        return read(decode_text(data))
    except EncodingError as error:
        raise DocumentError([Problem(file, error.line, "document", error.found, f"UTF-8; {error.fix}")]) from None
    except UnreadableYaml as error:
        raise DocumentError([to_problem(error.mistake, file)]) from None


def _with_shared_parameters(parsed: _EntryFile, shared: Mapping[str, Parameter]) -> Entry:
    """The entry with the shared parameters and its own, which take precedence."""
    fields = {name: getattr(parsed, name) for name in parsed.model_fields_set - {"uses"}}
    if parsed.is_internal and "scope" in shared:
        open_to_all = "who can connect; it has no login, so all of them can read and delete its data"
        help_text = open_to_all if parsed.without_login else shared["scope"].help
        shared = {**shared, "scope": shared["scope"].model_copy(update={"default": "internal", "help": help_text})}
    return Entry.model_validate(fields | {"parameters": {**shared, **parsed.parameters}})
