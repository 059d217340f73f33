"""The model of an environment: a provider and its components."""

from __future__ import annotations

from typing import Self

from pydantic import model_validator

from core.model.base import dotted_path
from core.model.checks.declaration import contradictions
from core.model.schema.declaration import Declaration


class Environment(Declaration):
    """A declaration without contradictions, which can be stored, planned and deployed."""

    @model_validator(mode="after")
    def _check_contradictions(self) -> Self:
        conflicts = contradictions(self)
        if conflicts:
            raise ValueError(
                "; ".join(
                    f"{dotted_path(contradiction.path)}: found {contradiction.found}; allowed: {contradiction.allowed}"
                    for contradiction in conflicts
                )
            )
        return self
