"""Finds the contradictions of a document that is made of some components."""

from __future__ import annotations

from typing import Any

from core.model.base import dotted_path
from core.model.checks.declaration import contradictions
from core.model.schema.declaration import Declaration


def contradictions_of(*components: dict[str, Any], provider: dict[str, Any] | None = None) -> list[tuple[str, str]]:
    """The path and text of all contradictions."""
    data = {"environment": "lab", "provider": provider or {"kind": "simulated"}, "components": components}
    return [
        (dotted_path(conflict.path), conflict.found) for conflict in contradictions(Declaration.model_validate(data))
    ]
