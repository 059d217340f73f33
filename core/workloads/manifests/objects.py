"""Builds and compares raw objects: labels identify them as ours, a digest represents their content; no I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from core.engine.step import Action, Change
from core.kube.objects.editing import to_yaml
from core.kube.rows import DIGEST
from core.model.schema.labels import is_reserved_label
from core.model.schema.manifest import KubernetesManifest
from core.support.redact.objects import hide_secrets, stored_form
from core.workloads.drift import edited_fields
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.tenant import MANIFEST, SOLE_TENANT, Tenant

Object = dict[str, Any]

_FIRST = ("Namespace", "CustomResourceDefinition")
"""Kinds that are applied first, in this order, because other objects need them; the rest keep the document's order."""

_CLUSTER_IP = "ClusterIP"

_SERVER_FIELDS = ("managedFields", "resourceVersion", "uid", "creationTimestamp", "generation", "selfLink")


@dataclass(frozen=True, slots=True)
class DesiredObject:
    """An object to apply."""

    name: ObjectRef
    body: Object

    @property
    def is_secret(self) -> bool:
        """Whether plans must not show its content."""
        return self.name.kind == "Secret"


def desired_objects(component: KubernetesManifest, tenant: Tenant = SOLE_TENANT) -> list[DesiredObject]:
    """A component's objects in the order in which they are applied."""
    objects = [
        DesiredObject(reference_to(manifest, tenant), _with_labels(component.name, manifest, tenant))
        for manifest in component.manifests
    ]
    return sorted(
        objects, key=lambda desired: _FIRST.index(desired.name.kind) if desired.name.kind in _FIRST else len(_FIRST)
    )


def declared_custom_kinds(components: Iterable[KubernetesManifest]) -> Iterator[tuple[str, str]]:
    """Group and kind of the resources defined by declared custom resource definitions."""
    for component in components:
        for manifest in component.manifests:
            spec = manifest.get("spec")
            if manifest["kind"] == "CustomResourceDefinition" and isinstance(spec, dict):
                names = spec.get("names")
                yield str(spec.get("group")), str(names.get("kind") if isinstance(names, dict) else "")


def differs(desired: DesiredObject, live: Object | None) -> bool:
    """Whether an object is missing, was applied from other content, or has been changed by hand."""
    if (
        live is None
        or live["metadata"].get("annotations", {}).get(DIGEST) != desired.body["metadata"]["annotations"][DIGEST]
    ):
        return True
    return bool(changed_by_hand(desired, live))


def changed_by_hand(desired: DesiredObject, live: Object) -> list[str]:
    """The paths of the declared fields that somebody has changed. A handover writes Gondolier's labels with a patch."""
    labels = {key: value for key, value in desired.body["metadata"]["labels"].items() if not is_reserved_label(key)}
    edited = edited_fields(desired.body | {"metadata": desired.body["metadata"] | {"labels": labels}}, live)
    if desired.name.built_in == "Secret":
        # The server stores `stringData` as `data`, which then has no manager.
        stored, texts = stored_form(dict(desired.body)).get("data") or {}, desired.body.get("stringData") or {}
        edited += [f"data.{key}" for key in texts if texts[key] and (live.get("data") or {}).get(key) != stored[key]]
    if desired.name.built_in != "Service":
        return edited
    declared, spec = desired.body["spec"], live.get("spec", {})
    # Controllers such as Argo Rollouts add labels of their own to a selector.
    is_kept = {
        "spec.selector": (declared.get("selector") or {}).items() <= (spec.get("selector") or {}).items(),
        "spec.type": declared["type"] == spec.get("type", _CLUSTER_IP),
    }
    return [*(path for path in edited if path not in is_kept), *(path for path in is_kept if not is_kept[path])]


def object_change(desired: DesiredObject, live: Object | None, after: Object) -> Change:
    """The change in a plan: the live object, and the result according to the server; without content for Secrets."""
    action: Action = "create" if live is None else "update"
    if desired.is_secret:
        return Change(action, str(desired.name), secret=True)
    if live is None and desired.name.built_in == "CustomResourceDefinition":
        after = without_schemas(after)
    return Change(action, str(desired.name), before=_text(hide_secrets(live)), after=_text(hide_secrets(after, live)))


def with_declared_node_ports(desired: DesiredObject, result: Object) -> Object:
    """The result of a dry run without the node ports that the server chose, which the real run will not get.

    Source: `dryRun` in Kubernetes' pkg/registry/core/service/portallocator/operation.go.
    """
    if desired.name.built_in != "Service" or result is desired.body:
        return result
    declared = desired.body.get("spec") or {}
    numbers = {port.get("nodePort") for port in declared.get("ports") or ()}
    ports = [
        port if port.get("nodePort") in numbers else port | {"nodePort": None}
        for port in result["spec"].get("ports") or ()
    ]
    health = declared.get("healthCheckNodePort")
    return result | {"spec": result["spec"] | {"ports": ports, "healthCheckNodePort": health}}


def without_schemas(definition: Object) -> Object:
    """Published schemas have up to ten thousand lines, which would bury the rest of a plan."""
    match definition:
        case {"spec": {"versions": [*versions]} as spec} if all(isinstance(version, dict) for version in versions):
            shortened = [
                version | {"schema": "(not shown)"} if "schema" in version else version for version in versions
            ]
            return definition | {"spec": spec | {"versions": shortened}}
    return definition


def _text(live_object: Object | None) -> str:
    if live_object is None:
        return ""
    metadata = {key: value for key, value in live_object["metadata"].items() if key not in _SERVER_FIELDS}
    return to_yaml({key: value for key, value in (live_object | {"metadata": metadata}).items() if key != "status"})


def _with_labels(component: str, manifest: Object, tenant: Tenant) -> Object:
    """The object with its identifying labels and the digest of its declaration."""
    digest = hashlib.sha256(msgspec.json.encode(manifest, order="sorted")).hexdigest()[:16]
    # The output of `kubectl get` has fields with which the server would refuse an object.
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in _SERVER_FIELDS}
    labels = metadata.get("labels", {}) | tenant.labels(component) | {MANIFEST: component}
    annotations = metadata.get("annotations", {}) | {DIGEST: digest}
    if reference_to(manifest).built_in == "Service":
        # Otherwise a type that somebody has set by hand would stay, and publish it.
        spec = manifest.get("spec") or {}
        manifest = manifest | {"spec": spec | {"type": spec.get("type") or _CLUSTER_IP}}
    return manifest | {"metadata": metadata | {"labels": labels, "annotations": annotations}}
