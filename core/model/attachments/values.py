"""Reads and merges the values of charts like Helm."""

from __future__ import annotations

from functools import reduce
from typing import Any

from core.model.attachments.content import Values
from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.validation import problem_at, to_problem
from core.model.parsing.yaml_reader import UnreadableYaml, read_objects
from core.model.parsing.yaml_scalars import helm_scalar
from core.model.problem import Problem


def read_values_file(file: str, data: bytes) -> tuple[Values, list[Problem]]:
    """The values of all documents in a file, and its mistakes."""
    try:
        trees = [tree for tree in read_objects(decode_text(data), helm_scalar) if tree.data is not None]
    except EncodingError as error:
        return Values({}), [Problem(file, error.line, "document", error.found, "the encoding UTF-8")]
    except UnreadableYaml as error:
        return Values({}), [to_problem(error.mistake, file)]
    problems = [to_problem(mistake, file) for tree in trees for mistake in tree.mistakes]
    for tree in (tree for tree in trees if not isinstance(tree.data, dict)):
        problems.append(problem_at(tree, file, (), f"a {tree.positions[()].value_type}", "a mapping of values"))
    return Values({} if problems else reduce(merged, (tree.data for tree in trees), {})), problems


def merged(earlier: dict[str, Any], later: dict[str, Any]) -> dict[str, Any]:
    """Mappings are merged, and all else is replaced (helm/helm, pkg/chart/v2/loader/load.go, `MergeMaps`)."""
    nested = {
        key: merged(earlier[key], value)
        for key, value in later.items()
        if isinstance(value, dict) and isinstance(earlier.get(key), dict)
    }
    return earlier | later | nested
