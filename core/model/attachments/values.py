"""Reads and merges the values of charts like Helm."""

from __future__ import annotations

from collections.abc import Iterator
from functools import reduce
from typing import Any

from core.model.attachments.content import Values
from core.model.parsing.encoding import EncodingError, decode_stored
from core.model.parsing.published_yaml import read_published
from core.model.parsing.validation import problem_at, to_problem
from core.model.parsing.yaml_reader import Tree, UnreadableYaml
from core.model.parsing.yaml_scalars import helm_scalar
from core.model.problem import Problem
from core.model.schema.release import secret_references

_REFERENCES = ({"kind", "file"}, {"kind", "env"})
"""The fields of a reference to a secret; other mappings with `kind: secret` may be a chart's own."""


def read_values_file(file: str, data: bytes) -> tuple[Values, list[Problem]]:
    """The values of all documents in a file, and its mistakes."""
    try:
        documents = read_published(decode_stored(data), helm_scalar, lambda path: path[-1] == "kind")
        trees = [tree for tree in documents if tree.data is not None]
    except EncodingError as error:
        return Values({}), [Problem(file, error.line, "document", error.found, "the encoding UTF-8")]
    except UnreadableYaml as error:
        return Values({}), [to_problem(error.mistake, file)]
    problems = [problem for tree in trees for problem in _problems(file, tree)]
    return Values({} if problems else reduce(merged, (tree.data for tree in trees), {})), problems


def _problems(file: str, tree: Tree) -> Iterator[Problem]:
    yield from (to_problem(mistake, file) for mistake in tree.mistakes)
    if not isinstance(tree.data, dict):
        yield problem_at(tree, file, (), f"a {tree.positions[()].value_type}", "a mapping of values")
    for path, reference in secret_references(tree.data):
        if reference.keys() in _REFERENCES:
            allowed = "such a reference in the release's `values` in the document; a file reaches the chart as it is"
            yield problem_at(tree, file, (*path, "kind"), "a reference to a secret", allowed)


def merged(earlier: dict[str, Any], later: dict[str, Any]) -> dict[str, Any]:
    """Mappings are merged, and all else is replaced (helm/helm, pkg/chart/v2/loader/load.go, `MergeMaps`)."""
    nested = {
        key: merged(earlier[key], value)
        for key, value in later.items()
        if isinstance(value, dict) and isinstance(earlier.get(key), dict)
    }
    return earlier | later | nested
