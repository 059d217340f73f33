"""A port that a container listens on."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from core.model.base import Declared, Integer
from core.model.schema.scope import Protocol, Scope
from core.model.schema.strings import DnsName

PortNumber = Annotated[Integer, Field(ge=1, le=65535, description="a whole number from 1 to 65535")]


class ApplicationPort(Declared):
    """A port that a container listens on, and the scope in which it is visible.

    With a `host`, an Ingress publishes it under this name.
    """

    port: PortNumber
    scope: Scope = Field(Scope.INTERNAL, description="one of host, internal, cloud, public")
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")
    host: DnsName | None = None
