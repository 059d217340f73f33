"""Options for machines in a cloud."""

from __future__ import annotations

from pydantic import Field

from core.model.base import Declared
from core.model.schema.strings import Line


class Instance(Declared):
    """The options of a component; the provider's options are the defaults."""

    flavor: Line | None = Field(None, description="the name of a flavor")
    image: Line | None = Field(None, description="the name or id of an image")
    key_pair: Line | None = Field(None, description="the name of a key pair")
    availability_zone: Line | None = Field(None, description="the name of an availability zone")
