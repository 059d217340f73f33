"""A port that a container listens on."""

from __future__ import annotations

from typing import Annotated, Self

from pydantic import Discriminator, Field, Tag, model_validator

from core.model.base import Boolean, Declared, Integer, Item, NonEmpty, invalid_value
from core.model.schema.labels import AnnotationKey
from core.model.schema.scope import Protocol, Scope
from core.model.schema.strings import Content, HostName

PortNumber = Annotated[Integer, Field(ge=1, le=65535, description="a whole number from 1 to 65535")]

_NAMES = "a name, or a list of names, in lower case such as shop.example.org{}; beyond ASCII, its `xn--` form"
_PATHS = "a path such as /api, of letters, digits, `-`, `_` and `.` between slashes, or a list of them"

UrlPath = Annotated[str, Field(pattern=r"^(/|(/\.?[A-Za-z0-9_-][A-Za-z0-9._-]*)+/?)$", max_length=255)]
"""A path that every ingress controller reads as plain text (ingress-nginx, `strict-validate-path-type`)."""

OneOrMore = Annotated[
    Annotated[Item, Tag("<one>")] | Annotated[NonEmpty[Item], Tag("<list>")],
    Discriminator(lambda value: "<list>" if isinstance(value, list | tuple) else "<one>"),
]


def _is_unset(value: object) -> bool:
    return not value


class ApplicationPort(Declared):
    """A port that a container listens on, and the scope in which it is visible."""

    port: PortNumber
    """The port that the program in the container listens on. Example: `8080`."""
    scope: Scope = Field(Scope.INTERNAL, description="one of host, internal, cloud, public")
    """Who may reach it: its pod or Docker host (host), the cluster (internal), the machines' network (cloud), or
    everybody (public). Without a firewall, and with `kubeconfig`, cloud is open."""
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")
    """The port's transport protocol."""
    host: OneOrMore[HostName] | None = Field(None, description=_NAMES.format(" or *.example.org"))
    """DNS names, or wildcards such as `*.example.org`, at which [an Ingress](../guides/workloads.md#host-names)
    publishes an HTTP port of scope `public`; not on Docker hosts. Example: `shop.example.org`."""
    # These are left out if unset, so that the digests of applications without them are those of earlier releases.
    path: OneOrMore[UrlPath] | None = Field(None, exclude_if=_is_unset, description=_PATHS)
    """The paths of its host names that the port serves, such as `/api`, with all below them; not with a wildcard.
    Default: `/`. Example: `/api`."""
    redirect_from: OneOrMore[HostName] | None = Field(None, exclude_if=_is_unset, description=_NAMES.format(""))
    """Names whose visitors [are sent](../guides/names-and-routes.md#several-names-and-paths) to the first `host`.
    Example: `www.example.org`."""
    annotations: dict[AnnotationKey, Content] = Field(
        default_factory=dict, exclude_if=_is_unset, description="a mapping of annotation to text"
    )
    """Annotations of the Ingress of a port with a `host`, such as
    [cert-manager's](../guides/https.md#your-own-certificate-or-cert-manager) or
    [nginx's](../guides/names-and-routes.md#nginxs-annotations). Example: `cert-manager.io/cluster-issuer: main`."""
    https_only: Boolean = Field(False, exclude_if=_is_unset, description="true or false")
    """For a port with a `host`: [redirects HTTP](../guides/https.md#the-redirection), also without `acme`."""
    published: PortNumber | None = Field(None, exclude_if=_is_unset)
    """[The number outside](../guides/names-and-routes.md#published-numbers), for scope `cloud` or `public` without a
    `host`. Default: its own if free, else the first free from 1025. Example: `2222`."""
    check: Boolean = Field(True, exclude_if=lambda value: value, description="true or false")
    """With `false`, the port gets no [requests that check it](../guides/health.md#health), and does not count for the
    health."""

    def __hash__(self) -> int:
        return hash((self.port, self.scope, self.protocol, self.host))

    @property
    def hosts(self) -> tuple[str, ...]:
        """The names under which the application answers."""
        return _listed(self.host)

    @property
    def redirected(self) -> tuple[str, ...]:
        """The names whose visitors are sent to the first of `hosts`."""
        return _listed(self.redirect_from)

    @property
    def paths(self) -> tuple[str, ...]:
        """The paths that it serves under each name; only "/" ends with a slash."""
        return tuple(path.rstrip("/") or "/" for path in _listed(self.path or "/"))

    @property
    def has_wildcard(self) -> bool:
        return any("*" in host for host in self.hosts)

    @model_validator(mode="after")
    def _fields_fit(self) -> Self:
        if self.annotations and not self.host:
            raise invalid_value("annotations only for a port with a `host`: they are those of its Ingress")
        if (self.path or self.redirect_from) and not self.host:
            raise invalid_value(f"`{'path' if self.path else 'redirect_from'}` only for a port with a `host`")
        if self.https_only and not self.host:
            raise invalid_value("`https_only` only for a port with a `host`")
        if self.published and self.host:
            raise invalid_value("`published` only for a port without a `host`: host names have the ports 80 and 443")
        if self.published and self.scope < Scope.CLOUD:
            raise invalid_value("`published` only for a port of scope cloud or public: siblings use its own number")
        return self


def _listed(value: str | tuple[str, ...] | None) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else value or ()
