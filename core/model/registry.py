"""The model of a container registry."""

from __future__ import annotations

from pydantic import Field

from core.model.base import Declared
from core.model.secret import ALLOWED, Credentials, SecretReference
from core.model.text import FilePath, MirrorUrl, RegistryHost


class MirrorLogin(Declared):
    """The login with which machines ask the mirror."""

    username: str = Field(min_length=1, max_length=253, description="the user's name")
    password: SecretReference = Field(description=ALLOWED)


class Registry(Declared):
    """A private registry, a mirror for public ones, and their CA and credentials.

    `ca` is the path of a PEM file on the operator's computer, which is read when it is needed.
    """

    host: RegistryHost | None = Field(
        None, description="the registry's host or host:port, without `https://` and without a path"
    )
    mirror: MirrorUrl | None = Field(None, description="the mirror's URL, which begins with `http://` or `https://`")
    mirror_login: MirrorLogin | None = Field(None, description="a mapping with username, password")
    ca: FilePath | None = Field(None, description="the path of a PEM file with the registry's certificate authority")
    credentials: Credentials | None = Field(None, description="a mapping with server, username, password")
