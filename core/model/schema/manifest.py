"""The model of raw Kubernetes objects in a document."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Any, Literal

from pydantic import Field, WithJsonSchema

from core.model.base import EMPTY_IF_NULL, BaseComponent, Boolean, Integer, Path, Role
from core.model.schema.labels import is_reserved_label
from core.model.schema.strings import DnsLabel, DocumentPath

Object = dict[str, Any]

MANAGED_BY = "app.kubernetes.io/managed-by"
"""Published manifests name the tool that made them here; a deployment replaces the value."""

INVENTORY = "gondolier.manifest"
"""The name prefix of the ConfigMaps in which deployments list a component's objects."""

NAMESPACE = "a name of at most 63 lower-case letters and digits, with `-` in between; by default that of the pods"

CLUSTER_WIDE = (
    "Namespace",
    "CustomResourceDefinition",
    "PersistentVolume",
    "StorageClass",
    "ClusterRole",
    "ClusterRoleBinding",
    "CSIDriver",
    "IngressClass",
    "PriorityClass",
    "RuntimeClass",
    "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
)
"""Common kinds of Kubernetes that have no namespace; for all others, only a server knows."""

_Item = Annotated[Object, EMPTY_IF_NULL]
"""An object or a List; empty for a YAML document with nothing but comments, as Helm writes them."""

_AS_WRITTEN = WithJsonSchema({"type": ["array", "string"], "items": {"type": ["object", "null"]}})
"""Editors see a pasted text, which the model gets as a list."""


class KubernetesManifest(BaseComponent):
    """Kubernetes objects for a cluster; `core.model.checks.manifests` validates them.

    `manifests` are as written, until `core.model.attachments.expansion` has opened their Lists, added the objects of
    `files`, and given them the component's `namespace`.
    """

    IN_CLUSTER = True

    kind: Literal["KubernetesManifest"] = Field("KubernetesManifest", description="KubernetesManifest")
    """Your own Kubernetes objects."""
    name: DnsLabel
    """The component's name, unique in the environment. Example: `web`."""
    cluster: DnsLabel = Field("", description="the name of a KubernetesCluster of this document")
    """The cluster that it runs in. Example: `alpha`."""
    namespace: DnsLabel | None = Field(None, description=NAMESPACE)
    """The [namespace](../guides/manifests.md#namespace) of the objects that name none; it is created if it does not
    exist. Default: that of the pods. Example: `shop`."""
    pod_network: Boolean = Field(False, description="true or false")
    """Whether it is the [pod network](../guides/pod-networks.md#a-network-of-your-own) of a cluster with `network:
    none`."""
    wait: Boolean = Field(True, description="true or false")
    """Whether a deployment waits until its workloads are ready."""
    timeout: Integer = Field(300, ge=1, le=86400, description="a whole number of seconds from 1 to 86400")
    """Seconds that a wait without progress may take. Example: `600`."""
    files: tuple[DocumentPath, ...] = Field(
        (), description="a list of paths of manifest files, folders or kustomizations, relative to the document"
    )
    """Paths of [manifest files, folders and kustomizations](../guides/manifests.md#files), which `apply` reads.
    Example: `[manifests/shop.yaml]`."""
    manifests: Annotated[tuple[_Item, ...], _AS_WRITTEN] = Field(
        (), description="a list of Kubernetes objects, each with apiVersion, kind, metadata.name"
    )
    """Objects or Lists that are written into the document, or the text of a manifest file. Example: `[{apiVersion: v1,
    kind: Namespace, metadata: {name: shop}}]`."""

    def placed(self, manifest: Object) -> Object:
        """A valid object with the component's namespace added, unless it names its own or its kind has no namespace."""
        group = manifest["apiVersion"].rpartition("/")[0]
        is_cluster_wide = manifest["kind"] in CLUSTER_WIDE and (not group or group.endswith(".k8s.io"))
        if self.namespace is None or is_cluster_wide or "namespace" in manifest["metadata"]:
            return manifest
        return manifest | {"metadata": manifest["metadata"] | {"namespace": self.namespace}}

    def data(self) -> dict[str, Any]:
        """The manifests with their Lists expanded, since a SecretList's items need not state that they are Secrets."""
        has_lists = any("items" in manifest for manifest in self.manifests)
        return {"manifests": tuple(manifest for _, manifest in self.inline_objects()) if has_lists else self.manifests}

    def named_paths(self) -> Iterator[tuple[Path, str, Role]]:
        return ((("files", position), path, "manifests") for position, path in enumerate(self.files))

    def inline_objects(self, base_path: Path = ()) -> Iterator[tuple[Path, Object]]:
        """The objects in `manifests`, each with its path; `base_path` is that of the component."""
        for index, item in enumerate(self.manifests):
            yield from objects_in(item, (*base_path, "manifests", index))


def objects_in(item: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    """The objects that kubectl finds in a YAML document, with their paths: none, itself, or the items of a List."""
    if item is None or item == {}:
        return
    if not _is_list(item):
        yield from ((path, manifest) for manifest in _without_own_marks(_without_empty_metadata(item)))
        return
    # The items of a RoleList need not repeat their type (k8s.io/apimachinery, unstructured/helpers.go, `decodeToList`).
    implied = {"apiVersion": item.get("apiVersion"), "kind": item["kind"].removesuffix("List")}
    for index, inner in enumerate(item["items"] or ()):
        is_untyped = isinstance(inner, dict) and implied["kind"] and implied.keys().isdisjoint(inner)
        yield from objects_in(implied | inner if is_untyped else inner, (*path, "items", index))


def _is_list(item: Any) -> bool:
    is_named_so = isinstance(item, dict) and str(item.get("kind")).endswith("List")
    return is_named_so and isinstance(item.get("items", ""), list | None)


def _without_own_marks(manifest: Any) -> Iterator[Any]:
    """Yield the object without Gondolier's own labels, or nothing if it is an inventory.

    The output of `kubectl get` has the labels that a deployment added, and may include its inventory.
    """
    match manifest:
        case {"metadata": {"labels": {"id": _} as labels} as metadata} if labels.get(MANAGED_BY) == "gondolier":
            if not str(metadata.get("name")).startswith(f"{INVENTORY}."):
                others = {key: value for key, value in labels.items() if not is_reserved_label(key)}
                yield manifest | {"metadata": metadata | {"labels": others}}
        case _:
            yield manifest


def _without_empty_metadata(manifest: Any) -> Any:
    """Templates leave `namespace`, `labels`, `annotations` and their values empty, which Go reads as no text."""
    if not isinstance(manifest, dict) or not isinstance(manifest.get("metadata"), dict):
        return manifest
    metadata = dict(manifest["metadata"])
    for field in ("namespace", "labels", "annotations"):
        if metadata.get(field) in (None, ""):
            metadata.pop(field, None)
        elif field != "namespace" and isinstance(metadata[field], dict):
            metadata[field] = {key: "" if value is None else value for key, value in metadata[field].items()}
    return manifest | {"metadata": metadata}
