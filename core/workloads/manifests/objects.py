"""Builds and compares raw objects: labels identify them as ours, a digest represents their content; no I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from core.api.built_in import built_in
from core.engine.step import Action, Change
from core.kube.objects.editing import to_yaml
from core.kube.rows import DIGEST
from core.model.schema.manifest import KubernetesManifest
from core.support.redact.objects import hide_secrets
from core.workloads.place import MANIFEST, OWN, Place

Object = dict[str, Any]

_FIRST = ("Namespace", "CustomResourceDefinition")
"""Kinds that are applied first, in this order, because other objects need them; the rest keep the document's order."""

_CLUSTER_WIDE = (*_FIRST, "PersistentVolume", "StorageClass", "ClusterRole", "ClusterRoleBinding")
"""Common kinds that have no namespace to name in messages."""

_SERVER_FIELDS = ("managedFields", "resourceVersion", "uid", "creationTimestamp", "generation", "selfLink")


class Name(msgspec.Struct, frozen=True, array_like=True):
    """Identifies an object in its cluster, and the API version in which it is requested.

    `namespace` has no meaning for cluster-scoped kinds.
    """

    api_version: str
    kind: str
    namespace: str
    name: str

    @property
    def key(self) -> tuple[str, str, str, str]:
        """The object's identity, which is the same for all API versions."""
        return (*self.group_kind, self.namespace, self.name)

    @property
    def group_kind(self) -> tuple[str, str]:
        return self.api_version.rpartition("/")[0], self.kind

    @property
    def built_in(self) -> str:
        """The kind if it is one of Kubernetes' own, "" for any other."""
        return built_in(self.api_version, self.kind)

    def stub(self) -> Object:
        """A minimal object, sufficient to find its API path."""
        metadata = {"name": self.name, "namespace": self.namespace}
        return {"apiVersion": self.api_version, "kind": self.kind, "metadata": metadata}

    def __str__(self) -> str:
        place = "" if self.namespace == OWN.namespace or self.built_in in _CLUSTER_WIDE else f"{self.namespace}/"
        return f"{self.kind} {place}{self.name}"


@dataclass(frozen=True, slots=True)
class Wanted:
    """An object to apply."""

    name: Name
    body: Object

    @property
    def hidden(self) -> bool:
        """Whether plans must not show its content."""
        return self.name.kind == "Secret"


def wanted_objects(component: KubernetesManifest, place: Place = OWN) -> list[Wanted]:
    """A component's objects in the order in which they are applied."""
    found = [
        Wanted(name_of(manifest, place), _with_labels(component.name, manifest, place))
        for manifest in component.manifests
    ]
    return sorted(
        found, key=lambda wanted: _FIRST.index(wanted.name.kind) if wanted.name.kind in _FIRST else len(_FIRST)
    )


def name_of(manifest: Object, place: Place = OWN) -> Name:
    """The name of a valid object."""
    metadata = manifest["metadata"]
    namespace = metadata.get("namespace", place.namespace)
    return Name(manifest["apiVersion"], manifest["kind"], namespace, metadata["name"])


def promised_kinds(components: Iterable[KubernetesManifest]) -> Iterator[tuple[str, str]]:
    """Group and kind of the resources defined by declared custom resource definitions."""
    for component in components:
        for manifest in component.manifests:
            spec = manifest.get("spec")
            if manifest["kind"] == "CustomResourceDefinition" and isinstance(spec, dict):
                names = spec.get("names")
                yield str(spec.get("group")), str(names.get("kind") if isinstance(names, dict) else "")


def differs(wanted: Wanted, live: Object | None) -> bool:
    """Whether an object is missing or was applied from other content."""
    if live is None:
        return True
    found = live["metadata"].get("annotations", {}).get(DIGEST)
    return bool(found != wanted.body["metadata"]["annotations"][DIGEST])


def object_change(wanted: Wanted, live: Object | None, after: Object) -> Change:
    """The change in a plan: the live object, and the result according to the server; without content for Secrets."""
    action: Action = "create" if live is None else "update"
    if wanted.hidden:
        return Change(action, str(wanted.name), secret=True)
    return Change(action, str(wanted.name), before=_text(hide_secrets(live)), after=_text(hide_secrets(after, live)))


def _text(thing: Object | None) -> str:
    if thing is None:
        return ""
    metadata = {key: value for key, value in thing["metadata"].items() if key not in _SERVER_FIELDS}
    return to_yaml({key: value for key, value in (thing | {"metadata": metadata}).items() if key != "status"})


def _with_labels(component: str, manifest: Object, place: Place) -> Object:
    """The object with its identifying labels and the digest of its declaration."""
    digest = hashlib.sha256(msgspec.json.encode(manifest, order="sorted")).hexdigest()[:16]
    metadata = manifest["metadata"]
    labels = metadata.get("labels", {}) | place.labels(component) | {MANIFEST: component}
    annotations = metadata.get("annotations", {}) | {DIGEST: digest}
    return manifest | {"metadata": metadata | {"labels": labels, "annotations": annotations}}
