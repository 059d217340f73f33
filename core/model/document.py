"""Parses documents to environments, reporting all mistakes at once, and writes environments as canonical documents.

References to secrets and files are not resolved.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from core.model.checks.declaration import contradictions
from core.model.contradiction import Contradiction
from core.model.environment import Environment
from core.model.error_recovery import remaining_contradictions
from core.model.parsing.foreign_formats import identify_foreign_format
from core.model.parsing.validation import problem_at, to_problem, validate
from core.model.parsing.yaml_reader import Tree, UnreadableYaml, read
from core.model.parsing.yaml_writer import to_plain_data, to_yaml
from core.model.problem import DocumentError, Problem
from core.model.schema.declaration import Declaration

__all__ = ["DocumentError", "Problem", "dump", "parse"]

ExtraCheck = Callable[[Declaration], Iterable[Contradiction]]
"""An additional check for a valid document."""


def parse(text: str, file: str = "<document>", *, extra_check: ExtraCheck = lambda _: ()) -> Environment:
    """Parse a document.

    Args:
        text: YAML.
        file: the name of the document in problems.
        extra_check: an additional check, which runs if no mistakes have been found.

    Raises:
        DocumentError: contains all mistakes, sorted by line.
    """
    tree = _read(text, file)
    declaration, problems = validate(Declaration, tree, file)
    conflicts = remaining_contradictions(tree) if declaration is None else contradictions(declaration)
    problems += _problems(conflicts, tree, file)
    if declaration is not None and not problems:
        problems = _problems(extra_check(declaration), tree, file)
    if problems or declaration is None:
        raise DocumentError(problems)
    return Environment(**dict(declaration) | {"firewall": declaration.firewall or False})


def dump(environment: Environment) -> str:
    """Write the canonical document: fields in the models' order, without defaults; it parses to an equal one."""
    return to_yaml(to_plain_data(environment))


def _read(text: str, file: str) -> Tree:
    """Read the document's data.

    Raises:
        DocumentError: contains a single mistake that hides all others, for example that the file belongs to another
            program.
    """
    try:
        tree = read(text)
    except UnreadableYaml as error:
        foreign = None if error.data is None else _identify(error.data, file)
        raise DocumentError([foreign or to_problem(error.mistake, file)]) from None
    if foreign := _identify(tree.data, file):
        raise DocumentError([foreign])
    return tree


def _identify(data: Any, file: str) -> Problem | None:
    description = identify_foreign_format(data)
    return Problem(file, 1, "document", *description) if description else None


def _problems(conflicts: Iterable[Contradiction], tree: Tree, file: str) -> list[Problem]:
    return [
        problem_at(tree, file, contradiction.path, contradiction.found, contradiction.allowed)
        for contradiction in conflicts
    ]
