"""The model of a container registry."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import urlsplit

from pydantic import Field

from core.model.base import Declared, Path
from core.model.contradiction import Contradiction
from core.model.schema.secret import ALLOWED, Credentials, SecretReference
from core.model.schema.strings import FilePath, MirrorUrl, RegistryHost


class MirrorLogin(Declared):
    """The credentials for a mirror of images, or for the source of a chart."""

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

    @property
    def mirror_needs_names(self) -> bool:
        """Whether the mirror cannot be configured in Docker, so that images are pulled by their names in the mirror.

        Docker sends no login to a mirror, and appends `/v2/` to its path (moby, registry/service_v2.go).
        """
        return bool(self.mirror_login) or "/v2/" in urlsplit(self.mirror or "").path.rstrip("/")


def registry_contradictions(registry: Registry, base_path: Path) -> Iterator[Contradiction]:
    """Checks of the registry of the component at this path."""
    if registry.mirror_login and not registry.mirror:
        yield Contradiction(
            (*base_path, "registry", "mirror"), "nothing", "the URL of the mirror that mirror_login is for"
        )
