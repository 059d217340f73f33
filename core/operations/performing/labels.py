"""Sets and removes the labels of an object."""

from __future__ import annotations

from core.kube.objects.editing import path_of
from core.operations.performing.operation import Operation
from core.support.errors import Refusal


async def set_labels(operation: Operation) -> str:
    """The server checks names and values, and takes all of them or none."""
    labels = dict(map(_label, operation.text("labels").replace(",", " ").split()))
    if not labels:
        raise Refusal("labels is missing")
    await operation.cluster.patch(path_of(operation.target), {"metadata": {"labels": labels}}, uid=operation.target.uid)
    parts = (f"{name} removed" if value is None else f"{name}={value}" for name, value in labels.items())
    return f"{operation.target}: {', '.join(parts)}"


def _label(word: str) -> tuple[str, str | None]:
    """A word as `kubectl label` reads it; None removes the label."""
    name, sign, value = word.partition("=")
    if not name.removesuffix("-") or not (sign or name.endswith("-")):
        raise Refusal(f"{word} is not a label", fix="write NAME=VALUE, or NAME- to remove one")
    return (name, value) if sign else (name.removesuffix("-"), None)
