"""Server-side apply of the user's own manifests."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from core.api.objects import Kind, Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict
from core.kube.objects.editing import field_at, path_of
from core.kube.writes.changes import Change
from core.kube.writes.content import changed_fields, content
from core.kube.writes.sending import once_served
from core.support.errors import Refusal, Trouble
from core.support.redact.objects import has_placeholders, stored_form

MANAGER = "gondolier-apply"
"""Not the manager of deployments, or a file would remove the fields that a document declares."""

_ATTEMPTS = 10


def applied(written: Mapping[str, Any]) -> Object:
    """A manifest as it is sent. A Secret's texts become data, which alone a server can remove again later.

    kubernetes.io/docs/concepts/configuration/secret warns of `stringData` with server-side apply.

    Raises:
        Refusal: it was saved from a page that hides secrets.
    """
    manifest, name = content(dict(written)), f"{written['kind']} {written['metadata']['name']}"
    if has_placeholders(manifest):
        raise Refusal(f"{name} has [hidden] in the place of a value", fix="write the value, or remove its line")
    texts = manifest.get("stringData")
    if isinstance(texts, dict) and (key := next((key for key in texts if not isinstance(texts[key], str)), None)):
        raise Refusal(f"stringData.{key} of {name} is not a text", fix="put it in single quotes")
    return stored_form(manifest)


async def kind_of(cluster: Cluster, manifest: Mapping[str, Any]) -> Kind | None:
    """The kind of a manifest in its own version; None if the server does not serve that."""
    version = manifest["apiVersion"]
    for entry in (await cluster.get(paths.root(version)) or {}).get("resources") or ():
        if entry["kind"] == manifest["kind"] and "/" not in entry["name"]:
            return Kind(entry["kind"], entry["name"], version, entry["namespaced"], tuple(entry.get("shortNames", ())))
    return None


def defined_kind(manifests: Iterable[Mapping[str, Any]], manifest: Mapping[str, Any]) -> Kind | None:
    """The kind of a manifest, if one of the others defines it."""
    version, kind = manifest["apiVersion"], manifest["kind"]
    for spec in (other.get("spec") for other in manifests if other["kind"] == "CustomResourceDefinition"):
        if (field_at(spec, ("group",)), field_at(spec, ("names", "kind"))) == (version.rpartition("/")[0], kind):
            plural, scope = field_at(spec, ("names", "plural")), field_at(spec, ("scope",))
            return Kind(kind, str(plural), version, scope == "Namespaced")
    return None


async def send_manifest(
    cluster: Cluster, target: Target, manifest: Object, *, over: str | None = None, dry_run: bool = False
) -> Object:
    """Apply a manifest, taking over its fields from other managers; see `Cluster.apply`."""
    return await cluster.apply(manifest, over=over, dry_run=dry_run, manager=MANAGER, path=path_of(target))


async def send_checked(cluster: Cluster, change: Change, manifest: Object) -> Change:
    """Apply a manifest, unless somebody has changed its object since `change` was planned; returns what was done."""
    current = change.before
    for _ in range(_ATTEMPTS):
        try:
            return replace(
                change, before=current, after=await _send_over(cluster, change, manifest, current), warnings=()
            )
        except Conflict:
            current = await cluster.get(path_of(change.target))
        if current is not None and change.before is None and _is_given(change.target):
            change = replace(change, action="apply", before=current)
        if current is None or change.before is None or changed_fields(change.before, current):
            raise Refusal("it has changed since its differences were shown")
    raise Trouble("it changes too often")


async def _send_over(cluster: Cluster, change: Change, manifest: Object, current: Object | None) -> Object:
    version = current["metadata"]["resourceVersion"] if current else ""
    return await once_served(lambda: send_manifest(cluster, change.target, manifest, over=version))


def _is_given(target: Target) -> bool:
    """Whether a controller puts this object into each new namespace."""
    return (target.kind.id, target.name) in (("serviceaccounts", "default"), ("configmaps", "kube-root-ca.crt"))
