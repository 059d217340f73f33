"""What the user has closed or guarded, for front ends to show; every action is checked again when it is performed."""

from __future__ import annotations

from typing import Protocol

from core.model.schema.guardrails import Guardrails


class GuardsApi(Protocol):
    """Read-only places and guardrails; no cluster is asked, so they are known before the first row."""

    async def read_only(self) -> frozenset[str]:
        """The environments and contexts ("@prod") in which nothing may be changed."""
        ...

    async def guardrails(self) -> Guardrails:
        """The guardrails of the settings file."""
        ...
