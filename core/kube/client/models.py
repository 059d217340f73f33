"""Turns the generated models of kubernetes-asyncio into request bodies."""

from __future__ import annotations

from typing import Any, Protocol


class Model(Protocol):
    """A model of `kubernetes_asyncio.client`, such as `V1Pod`."""

    def to_dict(self, serialize: bool = False) -> dict[str, Any]: ...


def request_body(model: Model) -> dict[str, Any]:
    """The model with the API's field names, without the fields that are not set."""
    body: dict[str, Any] = _without_nulls(model.to_dict(serialize=True))
    return body


def _without_nulls(node: Any) -> Any:
    if isinstance(node, dict):
        return {name: _without_nulls(child) for name, child in node.items() if child is not None}
    return [_without_nulls(child) for child in node] if isinstance(node, list) else node
