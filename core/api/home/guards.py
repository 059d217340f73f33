"""Read-only mode, guardrails and roles, for front ends to show; every action is checked again when it is performed."""

from __future__ import annotations

from typing import Protocol

from core.api.access import Identity
from core.model.schema.guardrails import Guardrails


class GuardsApi(Protocol):
    """Read-only places and guardrails; no cluster is asked, so they are known before the first row."""

    async def read_only(self) -> frozenset[str]:
        """The environments and contexts ("@prod") in which nothing may be changed."""
        ...

    async def set_read_only(self, place: str, on: bool) -> None:
        """Make a place read-only or writable: an environment permanently, a context until the backend is closed."""
        ...

    async def guardrails(self) -> Guardrails:
        """The guardrails of the settings file."""
        ...

    async def identity(self) -> Identity | None:
        """The user's roles on the server; None without a login, or until the server has answered."""
        ...
