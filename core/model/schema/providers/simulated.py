"""The provider `simulated` in a document."""

from __future__ import annotations

from typing import ClassVar, Literal

from pydantic import Field

from core.model.schema.providers.base import ProviderModel


class Simulated(ProviderModel):
    """Simulated machines."""

    SIMULATED: ClassVar[bool] = True

    kind: Literal["simulated"] = Field("simulated", description="simulated")
