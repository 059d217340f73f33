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

_MOST_SHOWN = 4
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
    inner = [(key, value) for key, value in tree.items() if key != "."]
    if not inner and path:
        yield path
    for key, value in inner:
        sort, _, name = key.partition(":")
        if sort == "f":
            yield from _names(value, f"{path}.{name}" if path else name)
        elif sort == "k":
            element = json.loads(name)
            yield from _names(value, f"{path}[{element.get('name', next(iter(element.values()), ''))}]")
        else:
            yield f"{path}[{name}]"


def differences(before: Any, after: Any, path: str) -> tuple[FieldDifference, ...]:
    """The fields below `path` that differ; of secrets, only that they do."""
    for name in reversed(path.split(".")):
        before, after = {name: before}, {name: after}
    shown = map(_named_variables, (hide_secrets(before), hide_secrets(after, before)))
    return tuple(dict.fromkeys([*find_differences(*shown), *find_reorderings(before, after)]))


def _named_variables(value: Any) -> Any:
    """A specification with the variables of its containers as a map, so that a new one is told with its value."""
    if isinstance(value, list):
        return [_named_variables(item) for item in value]
    if not isinstance(value, dict):
        return value
    # A container without variables has an empty map, so that its first ones are told one by one.
    found = {"env": [], **value} if "image" in value else value
    return {key: _variables(item) if key == "env" else _named_variables(item) for key, item in found.items()}


def _variables(env: Any) -> Any:
    if not isinstance(env, list):
        return env
    return {item["name"]: item.get("value", item.get("valueFrom", "")) for item in env}


def hide_in_spec(spec: bytes) -> bytes:
    """A specification without secrets, to keep it on disk."""
    return msgspec.json.encode(hide_secrets(msgspec.json.decode(spec)))


def label(path: str) -> str:
    """A short name for a field: "spec.template.spec.containers[web].image" gives "web image"."""
    short = path
    while prefix := next((prefix for prefix in _PREFIXES if short.startswith(prefix)), ""):
        short = short.removeprefix(prefix)
    if found := _CONTAINER.match(short):
        short = f"{found[1]} {short[found.end() :]}".strip()
    return _ELEMENT.sub(r" \1", short).replace(" env.", " ").removesuffix(".value") or path


def describe_fields(found: Sequence[FieldDifference]) -> str:
    """The changed fields in one line, those that tell most first."""
    shown = ", ".join(_describe(one) for one in most_important(found, _MOST_SHOWN))
    return f"{shown}, and {len(found) - _MOST_SHOWN} more" if len(found) > _MOST_SHOWN else shown


def _describe(one: FieldDifference) -> str:
    name = label(one.path)
    if one.left is None:
        return f"{name}: {one.right}"
    if one.right is None:
        return f"{name} removed"
    repository, colon, tag = one.right.rpartition(":")
    same = colon and "/" not in tag and one.left.startswith(f"{repository}:")
    return f"{name} {one.left} → {tag if same else one.right}"


def describe_names(names: Sequence[str]) -> str:
    """Fields of which at least one was changed, in one line."""
    shown = list(dict.fromkeys(map(label, names)))
    if len(shown) <= 3:
        return ", ".join(shown)
    return f"some of {len(shown)} fields: {', '.join(shown[:3])}, …"
