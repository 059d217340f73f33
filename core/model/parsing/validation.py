"""Validates parsed data against a model, and reports all mistakes with their lines."""

from __future__ import annotations

from typing import TypeVar

from pydantic import BaseModel, ValidationError

from core.model.base import Path, dotted_path
from core.model.parsing.syntax_problems import SyntaxProblem
from core.model.parsing.validation_messages import causes, explain, secret_part, shorten
from core.model.parsing.yaml_reader import Tree
from core.model.problem import Problem

Model = TypeVar("Model", bound=BaseModel)

MAX_ERRORS = 1000
"""Maximum number of reported errors."""


def validate(model: type[Model], tree: Tree, file: str) -> tuple[Model | None, list[Problem]]:
    """Validate the data; returns the instance, or None if it is invalid, and all problems of the text and the data."""
    problems = [to_problem(mistake, file) for mistake in tree.mistakes]
    reported_paths = {mistake.path for mistake in tree.mistakes}
    try:
        return model.model_validate(tree.data), problems
    except ValidationError as error:
        errors = causes(error)
    explained = [explain(item, tree, model) for item in errors[:MAX_ERRORS]]
    if len(errors) > MAX_ERRORS:
        problems.append(omitted_problems(file, tree.text.count("\n") + 1, len(errors) - MAX_ERRORS))
    problems += [
        problem_at(tree, file, item.path, item.found, item.allowed)
        for item in explained
        if item.path not in reported_paths
    ]
    return None, problems


def omitted_problems(file: str, line: int, count: int) -> Problem:
    """The problem that stands for those beyond `MAX_ERRORS`."""
    allowed = f"none; a report lists the first {MAX_ERRORS}, so correct these and try again"
    return Problem(file, line, "document", f"{count} more {'error' if count == 1 else 'errors'}", allowed)


def problem_at(tree: Tree, file: str, path: Path, actual: str, allowed: str) -> Problem:
    """Create the problem for a path of the data."""
    return Problem(file, tree.line(path), _field(path), actual, allowed)


def to_problem(mistake: SyntaxProblem, file: str) -> Problem:
    """Convert a mistake in the text to a problem."""
    if (secret := secret_part(mistake.path)) is not None:
        # A text inside a reference to a secret may be the secret itself, so neither `found` nor `field` contain it.
        return Problem(file, mistake.line, _field(secret), "text that cannot be read (not shown)", mistake.allowed)
    return Problem(file, mistake.line, _field(mistake.path), mistake.found, mistake.allowed)


def _field(path: Path) -> str:
    return dotted_path(tuple(shorten(part) if isinstance(part, str) else part for part in path)) or "document"
