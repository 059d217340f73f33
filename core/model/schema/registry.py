"""The model of a container registry."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from pydantic import Field

from core.model.base import Declared, Path
from core.model.contradiction import Contradiction
from core.model.schema.image_names import image_prefix, registry_name, with_registry
from core.model.schema.secret import ALLOWED, Credentials, SecretReference
from core.model.schema.strings import FilePath, MirrorUrl, RegistryHost

LOGINS = "a list of mappings with server, username, password"

_SERVER = re.compile(r"(https?://)?[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?(/[a-z0-9._-]+)*/?")


class MirrorLogin(Declared):
    """The credentials for a mirror of images, or for the source of a chart."""

    username: str = Field(min_length=1, max_length=253, description="the user's name")
    """The account to log in with. Example: `deployer`."""
    password: SecretReference = Field(description=ALLOWED)
    """Where the password is read from; it is never part of the document."""


class Registry(Declared):
    """A private registry, a mirror for public ones, and their CA and credentials."""

    host: RegistryHost | None = Field(
        None, description="the registry's host or host:port, without `https://` and without a path"
    )
    """The host, or host:port, of your own registry, whose certificate is signed by `ca`. Example:
    `registry.example.org:5000`."""
    mirror: MirrorUrl | None = Field(None, description="the mirror's URL, which begins with `http://` or `https://`")
    """The URL at which machines look first for every image. A path with `/v2/` in it is put before the images' paths as
    it is. Example: `https://mirror.example.org`."""
    mirror_login: MirrorLogin | None = Field(None, description="a mapping with username, password")
    """The `username` and secret `password` that machines send to the mirror for all images; every node keeps them in a
    file for root."""
    ca: FilePath | None = Field(None, description="the path of a PEM file with the registry's certificate authority")
    """A file with the certificate authority of `host`, or else of the mirror; only the certificates in it are used.
    Example: `~/registry-ca.pem`."""
    logins: tuple[Credentials, ...] = Field((), description=LOGINS)
    """[Logins](../guides/workloads.md#private-images) for the pods of every namespace, each with `server`, `username`
    and a secret `password`."""
    credentials: Credentials | None = Field(None, description="a mapping with server, username, password")
    """One such login; in a cluster, only for the service account `default` of the namespace `default`."""

    def login_for(self, image: str) -> Credentials | None:
        """The login with the longest path that fits an image, or else `credentials` if they are for its registry."""
        name, credentials = with_registry(image), self.credentials
        fitting = [login for login in self.logins if _is_below(name, image_prefix(login.server))]
        default = credentials if credentials and name.startswith(f"{registry_name(credentials.server)}/") else None
        return max(fitting, key=lambda login: len(image_prefix(login.server)), default=default)

    @property
    def mirror_needs_names(self) -> bool:
        """Whether the mirror cannot be configured in Docker, so that images are pulled by their names in the mirror.

        Docker sends no login to a mirror, and appends `/v2/` to its path (moby, registry/service_v2.go).
        """
        return bool(self.mirror_login) or "/v2/" in urlsplit(self.mirror or "").path.rstrip("/")


def _is_below(image: str, prefix: str) -> bool:
    """Whether an image's name begins with the prefix, by whole parts of the path.

    Only one login is tried, and that of `team` must not be used for `team-b`.
    """
    return image.startswith(prefix) and (prefix.endswith("/") or image[len(prefix) :][:1] in ("", "/", ":", "@"))


def registry_contradictions(registry: Registry, base_path: Path) -> Iterator[Contradiction]:
    """Checks of the registry of the component at this path."""
    if registry.mirror_login and not registry.mirror:
        yield Contradiction(
            (*base_path, "registry", "mirror"), "nothing", "the URL of the mirror that mirror_login is for"
        )
    yield from login_contradictions(registry.logins, (*base_path, "registry", "logins"))


def login_contradictions(logins: Sequence[Credentials], path: Path) -> Iterator[Contradiction]:
    """Find the mistakes in the list of logins at this path."""
    prefixes = [image_prefix(login.server) for login in logins]
    for index, login in enumerate(logins):
        if not _SERVER.fullmatch(login.server):
            # The message does not repeat the value, which may be a URL with a password.
            allowed = "a host or host:port, with a path if the login is for some of its images: ghcr.io/team"
            yield Contradiction((*path, index, "server"), "no name of a registry", allowed)
        elif (first := prefixes.index(prefixes[index])) < index:
            allowed = "one login for each registry, or for each path in it"
            yield Contradiction((*path, index, "server"), f'"{login.server}"', allowed, ((*path, first, "server"),))
