"""The values of an application's variables: texts, secrets, and connections to other applications."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from pydantic import Discriminator, Field, Tag

from core.model.base import Declared, Integer
from core.model.schema.container_port import PortNumber
from core.model.schema.scope import Protocol
from core.model.schema.secret import SecretReference
from core.model.schema.strings import Content, DnsLabel, EnvName

ConnectionPart = Literal["host", "port", "host:port", "url"]

TEXT = "text"


class SecretValue(SecretReference):
    """A secret of the operator; it is passed to the container as a secret, and is in no document or plan."""

    kind: Literal["secret"] = Field("secret", description="secret")


class GeneratedValue(Declared):
    """A credential that is generated once and stored with the environment's keys."""

    kind: Literal["generated"] = Field("generated", description="generated")
    length: Integer = Field(24, ge=8, le=128, description="a whole number of characters from 8 to 128")


class ApplicationReference(Declared):
    """A reference to another application in the same or in another component."""

    application: DnsLabel = Field(description="the name of an application")
    component: DnsLabel | None = Field(None, description="the name of its component; by default the same component")


class SharedValue(ApplicationReference):
    """The value of another application's variable; it is a secret if that value is one."""

    kind: Literal["shared"] = Field("shared", description="shared")
    variable: EnvName


class ConnectionValue(ApplicationReference):
    """The address of another application: the nearest endpoint of one of its container ports."""

    kind: Literal["connection"] = Field("connection", description="connection")
    port: PortNumber
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")
    part: ConnectionPart = Field("host", description="one of host, port, host:port, url")
    scheme: str = Field("http", pattern=r"^[a-z][a-z0-9+.-]{0,31}$", description="the scheme of the url, such as http")


def _discriminator(value: Any) -> str | None:
    if isinstance(value, dict):
        return value.get("kind")
    return str(getattr(value, "kind", TEXT))


EnvValue = Annotated[
    Annotated[Content, Tag(TEXT)]
    | Annotated[SecretValue, Tag("secret")]
    | Annotated[GeneratedValue, Tag("generated")]
    | Annotated[SharedValue, Tag("shared")]
    | Annotated[ConnectionValue, Tag("connection")],
    Discriminator(_discriminator),
    Field(
        description=(
            "a text, `{kind: secret, file: PATH}`, `{kind: generated}`, `{kind: connection, application: NAME, "
            "port: PORT}` or `{kind: shared, application: NAME, variable: NAME}`"
        )
    ),
]
"""A variable's value."""
