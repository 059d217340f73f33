"""Finds contradictions in a document with mistakes, by removing or replacing its invalid parts."""

from __future__ import annotations

import copy
import re
from typing import Any

from pydantic import ValidationError

from core.model.base import Path
from core.model.checks.declaration import contradictions
from core.model.contradiction import Contradiction
from core.model.parsing.schema_lookup import look_up
from core.model.parsing.validation_messages import causes, document_path
from core.model.parsing.yaml_reader import Tree
from core.model.schema.declaration import Declaration
from core.model.schema.versions import VERSIONS

_MAX_PASSES = 4
_MAX_MISTAKES = 100
"""With more mistakes than this, the remaining parts are not checked."""

_PLACEHOLDERS: dict[str, Any] = {
    "environment": "unread",
    "provider": {"kind": "simulated"},
    "version": VERSIONS[-1],
    "cluster": "unread",
    "image": "unread",
    "chart": "unread",
    "port": 1,
}
"""Replacements for invalid required fields; contradictions that involve them are not reported."""


def remaining_contradictions(tree: Tree) -> list[Contradiction]:
    """Find the contradictions between the valid parts of a document, except for those that involve a mistake."""
    data, replaced = copy.deepcopy(tree.data), []
    for _ in range(_MAX_PASSES):
        try:
            conflicts = contradictions(Declaration.model_validate(data))
        except ValidationError as error:
            for details in causes(error):
                path = document_path(details["loc"], tree, missing=details["type"] == "missing")
                replaced.append(_repair(data, path))
                if len(replaced) > _MAX_MISTAKES:
                    return []
        else:
            return [contradiction for contradiction in conflicts if not _is_affected(contradiction, replaced)]
    return []


def _repair(data: Any, path: Path) -> Path:
    """Remove or replace the smallest part around the path so that the model accepts it; return the part's path."""
    while path:
        parent, part = _value_at(data, path[:-1]), path[-1]
        field = look_up(Declaration, data, path).field
        if isinstance(parent, dict):
            if field is None or not field.is_required():
                parent.pop(part, None)
                return path
            if part == "name" or part in _PLACEHOLDERS:
                parent[part] = _PLACEHOLDERS.get(str(part)) or _placeholder_name(parent.get(part), path)
                return path
        elif len(path) == 2 and path[0] == "components":
            parent[part] = _placeholder_component(parent[part], path)
            return path
        path = path[:-1]
    return path


def _placeholder_component(invalid: Any, path: Path) -> dict[str, Any]:
    """A replacement for a component of an unknown kind."""
    name = invalid.get("name") if isinstance(invalid, dict) else None
    return {"kind": "KubernetesPod", "name": _placeholder_name(name, path), "cluster": "unread"}


def _placeholder_name(invalid: Any, path: Path) -> str:
    """A valid name similar to the original, so that messages about the component are understandable."""
    label = re.sub(r"[^a-z0-9]+", "-", invalid.lower())[:63].strip("-") if isinstance(invalid, str) else ""
    return label or "nameless-" + "-".join(str(part) for part in path if isinstance(part, int))


def _value_at(data: Any, path: Path) -> Any:
    for part in path:
        try:
            data = data[part]
        except (KeyError, IndexError, TypeError):
            return None
    return data


def _is_affected(contradiction: Contradiction, replaced: list[Path]) -> bool:
    paths = (contradiction.path, *contradiction.about)
    return any(_overlap(path, part) for path in paths for part in replaced)


def _overlap(path: Path, other: Path) -> bool:
    """Whether the paths are equal or one contains the other."""
    shared = min(len(path), len(other))
    return path[:shared] == other[:shared]
