"""Common parts of all objects, and the names of fields in the API."""

from __future__ import annotations

from datetime import datetime
from typing import Protocol

import msgspec

from core.api.built_in import built_in
from core.api.objects import Target

_ABBREVIATIONS = {"ip": "IP", "cidr": "CIDR", "id": "ID", "ips": "IPs"}


def _api_name(field: str) -> str:
    """The name of a field in the API: camel case with upper-case abbreviations (pod_ip → podIP)."""
    first, *rest = field.split("_")
    return first + "".join(_ABBREVIATIONS.get(word, word.capitalize()) for word in rest)


class Part(msgspec.Struct, frozen=True, rename=_api_name, gc=False):
    """The base class for parts of objects; they have no reference cycles and need no garbage collection."""


class Owner(Part, frozen=True):
    """An owner reference; `controller` marks the managing controller."""

    kind: str
    name: str
    uid: str = ""
    controller: bool = False
    api_version: str = ""

    @property
    def built_in(self) -> str:
        """The owner's kind if it is Kubernetes' own, otherwise ""."""
        return built_in(self.api_version, self.kind)


DIGEST = "gondolier.io/declared"
"""The annotation with the digest of a declared object."""

PINNED = "gondolier.io/pinned"
"""The annotation of a pod with those of its images to whose tags Gondolier has added a digest."""

PUBLISH = "gondolier.io/publish"
"""The annotation of a service with the ports that gateways publish."""

IPV6 = "gondolier.io/ipv6"
"""The annotation of a service with those of its published ports that gateways serve over IPv6 too."""

TRACKING = "argocd.argoproj.io/tracking-id"
"""The annotation with the Application of Argo CD that applies an object."""


class Annotations(Part, frozen=True):
    """The used annotations of an object, None if missing.

    The others are discarded, because `kubectl apply` stores whole objects in them, including secrets.
    """

    digest: str | None = msgspec.field(default=None, name=DIGEST)
    pinned: str | None = msgspec.field(default=None, name=PINNED)
    publish: str | None = msgspec.field(default=None, name=PUBLISH)
    ipv6: str | None = msgspec.field(default=None, name=IPV6)
    mirror: str | None = msgspec.field(default=None, name="kubernetes.io/config.mirror")
    release: str | None = msgspec.field(default=None, name="meta.helm.sh/release-name")
    release_namespace: str | None = msgspec.field(default=None, name="meta.helm.sh/release-namespace")
    tracking: str | None = msgspec.field(default=None, name=TRACKING)


class Metadata(Part, frozen=True):
    """The metadata of an object."""

    name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    creation_timestamp: datetime | None = None
    deletion_timestamp: datetime | None = None
    labels: dict[str, str] = {}
    annotations: Annotations = Annotations()
    owner_references: tuple[Owner, ...] = ()


class Row(Protocol):
    """Any row with metadata, as watches need it."""

    @property
    def metadata(self) -> Metadata: ...


def identity(row: Row) -> str:
    """The unique key of a row in its collection: its uid, or its name if the API returns no uid."""
    metadata = row.metadata
    return metadata.uid or f"{metadata.namespace}/{metadata.name}"


class Condition(Part, frozen=True):
    """A condition of an object; `status` is "True", "False" or "Unknown"."""

    type: str
    status: str
    reason: str = ""
    message: str = ""


class AnyRow(Part, frozen=True):
    """An object of any kind, with only its metadata."""

    metadata: Metadata


class Amounts(Part, frozen=True):
    """Quantities of CPU and memory, "" if missing."""

    cpu: str = ""
    memory: str = ""


class ObjectReference(Part, frozen=True):
    """A reference to another object."""

    kind: str = ""
    namespace: str = ""
    name: str = ""
    uid: str = ""
    api_version: str = ""

    @property
    def built_in(self) -> str:
        """The object's kind if it is Kubernetes' own, otherwise ""."""
        return built_in(self.api_version, self.kind)

    def refers_to(self, target: Target) -> bool:
        """Whether it refers to this object; the kubelet omits a node's version, and uses its name as uid."""
        kind, group = target.kind, self.api_version.rpartition("/")[0]
        same_group = group == kind.group if self.api_version else self.built_in == kind.built_in
        same_uid = not target.uid or self.uid in ("", target.uid, target.name)
        return (self.kind, self.name) == (kind.kind, target.name) and same_group and same_uid
