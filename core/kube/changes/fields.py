"""Names of fields, and the differences between two specifications of an object."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec

from core.api.live.comparison import FieldDifference
from core.kube.comparison.fields import find_differences, find_reorderings, most_important
from core.support.redact.objects import hide_secrets

_MAX_SHOWN = 4
_PREFIXES = ("spec.", "template.", "metadata.")
_CONTAINER = re.compile(r"^(?:initC|c)ontainers\[([^]]*)\]\.?")
_ELEMENT = re.compile(r"\[([^]]*)\]")


def managed_names(fields: msgspec.Raw | bytes) -> tuple[str, ...]:
    """The names of managed fields: `{"f:spec": {"f:replicas": {}}}` gives "spec.replicas".

    Keys are "f:NAME", 'k:{"name": …}' for elements of lists, "v:VALUE" for elements of sets, and "." for the field
    itself (sigs.k8s.io/structured-merge-diff, fieldpath/serialize-pe.go).
    """
    return tuple(_names(msgspec.json.decode(fields), ""))


def _names(tree: Mapping[str, Any], path: str) -> Iterator[str]:
    children = [(key, subtree) for key, subtree in tree.items() if key != "."]
    if not children and path:
        yield path
    for key, subtree in children:
        prefix, _, name = key.partition(":")
        if prefix == "f":
            yield from _names(subtree, f"{path}.{name}" if path else name)
        elif prefix == "k":
            element = json.loads(name)
            yield from _names(subtree, f"{path}[{element.get('name', next(iter(element.values()), ''))}]")
        else:
            yield f"{path}[{name}]"


def differences(before: Any, after: Any, path: str) -> tuple[FieldDifference, ...]:
    """The fields below `path` that differ; of secrets, only that they do."""
    for name in reversed(path.split(".")):
        before, after = {name: before}, {name: after}
    shown = map(_named_variables, (hide_secrets(before), hide_secrets(after, before)))
    return tuple(dict.fromkeys([*find_differences(*shown), *find_reorderings(before, after)]))


def _named_variables(node: Any) -> Any:
    """A specification with the variables of its containers as a map, so that a new one is shown with its value."""
    if isinstance(node, list):
        return [_named_variables(child) for child in node]
    if not isinstance(node, dict):
        return node
    # A container without variables has an empty map, so that its first ones are listed individually.
    fields = {"env": [], **node} if "image" in node else node
    return {key: _variables(child) if key == "env" else _named_variables(child) for key, child in fields.items()}


def _variables(env: Any) -> Any:
    if not isinstance(env, list):
        return env
    return {variable["name"]: variable.get("value", variable.get("valueFrom", "")) for variable in env}


def hide_in_spec(spec: bytes) -> bytes:
    """A specification without secrets, to keep it on disk."""
    return msgspec.json.encode(hide_secrets(msgspec.json.decode(spec)))


def label(path: str) -> str:
    """A short name for a field: "spec.template.spec.containers[web].image" gives "web image"."""
    short = path
    while prefix := next((prefix for prefix in _PREFIXES if short.startswith(prefix)), ""):
        short = short.removeprefix(prefix)
    if match := _CONTAINER.match(short):
        short = f"{match[1]} {short[match.end() :]}".strip()
    return _ELEMENT.sub(r" \1", short).replace(" env.", " ").removesuffix(".value") or path


def describe_fields(changed: Sequence[FieldDifference]) -> str:
    """The changed fields in one line, the most important first."""
    shown = ", ".join(_describe(difference) for difference in most_important(changed, _MAX_SHOWN))
    return f"{shown}, and {len(changed) - _MAX_SHOWN} more" if len(changed) > _MAX_SHOWN else shown


def _describe(difference: FieldDifference) -> str:
    name = label(difference.path)
    if difference.left is None:
        return f"{name}: {difference.right}"
    if difference.right is None:
        return f"{name} removed"
    repository, colon, tag = difference.right.rpartition(":")
    same_repository = colon and "/" not in tag and difference.left.startswith(f"{repository}:")
    return f"{name} {difference.left} → {tag if same_repository else difference.right}"


def describe_names(names: Sequence[str]) -> str:
    """Fields of which at least one was changed, in one line."""
    shown = list(dict.fromkeys(map(label, names)))
    if len(shown) <= 3:
        return ", ".join(shown)
    return f"some of {len(shown)} fields: {', '.join(shown[:3])}, …"
