"""Reads objects as YAML and replaces them after editing, with detection of conflicting changes."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

import yaml

from core.api.objects import ClusterRef, Target
from core.api.operations import EditConflict, Replaced
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict, Forbidden
from core.kube.objects.edit_conflicts import align_server_fields, merge_edits
from core.kube.objects.secret_text import as_stored, as_text, is_revealed, is_text_form, text_scalar
from core.model.parsing.yaml_reader import SyntaxProblem, UnreadableYaml
from core.model.parsing.yaml_reader import read as read_tree
from core.model.parsing.yaml_writer import represent_text
from core.support.errors import NotFound, Refusal
from core.support.redact.objects import hide_secret_data, restore_hidden

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"

_MAY_NOT_UPDATE = "cannot update resource"
"""Tells a missing right from a denial by admission, which is a 403, too
(k8s.io/apiserver, pkg/endpoints/handlers/responsewriters/errors.go, `forbiddenMessage`)."""


def path_of(target: Target, part: str = "") -> str:
    """The API path of the object, or of a subresource."""
    kind = target.kind
    return paths.item(kind.version, kind.resource, target.namespace or None, target.name, part)


async def read_object(cluster: Cluster, target: Target) -> Object:
    """Read the object.

    Raises:
        NotFound: it no longer exists. Conflict: another object has its name.
    """
    manifest = await cluster.get(path_of(target))
    if manifest is None:
        raise NotFound(f"{target} no longer exists", where=cluster.name)
    check_uid(cluster, target, manifest["metadata"].get("uid", ""))
    return manifest


def check_uid(cluster: Cluster, target: Target, uid: str) -> None:
    """Raise `Conflict` if the object that has the target's name now is not the one that was shown."""
    if target.uid not in ("", uid):
        raise Conflict(f"{target} was replaced by a new object", where=cluster.name, fix="check it, then try again")


async def require_namespace(cluster: Cluster, ref: ClusterRef, name: str) -> None:
    """Check that a namespace exists; users with rights in one namespace only may not read it, and pass.

    Raises:
        NotFound: it does not.
    """
    with suppress(Forbidden):
        if await cluster.get(paths.item("v1", "namespaces", None, name)) is None:
            raise NotFound(f"namespace {name} does not exist", where=str(ref))


async def read_yaml(cluster: Cluster, target: Target, *, managed_fields: bool = False, reveal: bool = False) -> str:
    """The object as YAML; without `reveal`, a Secret's values and copies in annotations are hidden."""
    manifest = await read_object(cluster, target)
    if not managed_fields:
        manifest["metadata"].pop("managedFields", None)
    return to_yaml(manifest if reveal else hide_secret_data(manifest))


async def read_secret_text(cluster: Cluster, target: Target, *, reveal: bool) -> str:
    """A Secret as YAML to edit, with plain texts instead of base64."""
    secret = await read_object(cluster, target)
    secret["metadata"].pop("managedFields", None)
    return to_yaml(as_text(secret, reveal=reveal))


async def replace_yaml(
    cluster: Cluster, target: Target, base: str, edited: str, saved: Callable[[Object, Object], None] | None = None
) -> Replaced | EditConflict:
    """Replace an object with its edited YAML; what is still hidden in the text keeps its value.

    `saved` gets the object as it was, and as it is afterwards.

    Raises:
        Refusal: nothing was changed, the text describes another object, or the server rejects it.
        Trouble: the object no longer exists.
    """
    ours, before = _manifest(edited), _manifest(base)
    if ours == before:
        raise Refusal("nothing was changed", where=str(target))
    _check_identity(before, ours)
    # The original resourceVersion lets the server detect changes since the object was read.
    ours["metadata"]["resourceVersion"] = before["metadata"].get("resourceVersion")
    stored, current = as_stored(ours) if is_text_form(ours) else ours, await read_object(cluster, target)
    try:
        answer = await _save(cluster, target, restore_hidden(stored, current))
    except Conflict as conflict:
        return _conflict(before, ours, _shown(await read_object(cluster, target), before), conflict.what)
    if saved is not None:
        saved(current, answer)
    return Replaced(to_yaml(_shown(answer, before)))


async def _save(cluster: Cluster, target: Target, manifest: Object) -> Object:
    """Replace an object; a user who may not, patches it, as `kubectl edit` does."""
    try:
        return await cluster.replace(path_of(target), manifest)
    except Forbidden as refusal:
        if _MAY_NOT_UPDATE not in refusal.what:
            raise
    current = await read_object(cluster, target)
    if "managedFields" not in manifest["metadata"]:
        current["metadata"].pop("managedFields", None)
    patch = merge_patch(current, manifest)
    # With it, the server refuses the patch if the object has changed since the text was read.
    patch.setdefault("metadata", {})["resourceVersion"] = manifest["metadata"]["resourceVersion"]
    return await cluster.patch(path_of(target), patch)


def merge_patch(before: Object, after: Object) -> Object:
    """The merge patch that turns one mapping into another (RFC 7386)."""
    patch: Object = dict.fromkeys(before.keys() - after.keys())
    for key, value in after.items():
        old = before.get(key)
        if isinstance(old, dict) and isinstance(value, dict):
            patch |= {key: inner} if (inner := merge_patch(old, value)) else {}
        # Python takes 1 and true for equal.
        elif repr(old) != repr(value):
            patch[key] = value
    return patch


def _shown(manifest: Object, base: Object) -> Object:
    """An object in the form that the edit began with."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "managedFields"}
    manifest = manifest | {"metadata": metadata}
    return as_text(manifest, reveal=is_revealed(base)) if is_text_form(base) else hide_secret_data(manifest)


def declared_replicas(text: str) -> object:
    """The field `spec.replicas` of an object's YAML; None if there is none, or the text cannot be read."""
    try:
        return field_at(_manifest(text), ("spec", "replicas"))
    except Refusal:
        return None


def to_yaml(manifest: Mapping[str, Any]) -> str:
    """An object as YAML, with block style for multi-line strings."""
    text: str = yaml.dump(dict(manifest), Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=4096)
    return text


class _Dumper(yaml.SafeDumper):
    """Plain YAML, without anchors."""

    def ignore_aliases(self, data: Any) -> bool:
        return True


def _block(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    return represent_text(dumper, text, "|" if "\n" in text else None)


_Dumper.add_representer(str, _block)


def _manifest(text: str) -> Object:
    try:
        tree = read_tree(text, text_scalar)
    except UnreadableYaml as error:
        raise Refusal(_describe_problem(error.mistake)) from None
    if tree.mistakes:
        raise Refusal("; ".join(map(_describe_problem, tree.mistakes)))
    manifest = tree.data
    if not isinstance(manifest, dict) or not isinstance(manifest.get("metadata"), dict):
        raise Refusal("this is not a valid Kubernetes object: it needs `apiVersion`, `kind` and `metadata`")
    return manifest


def _describe_problem(mistake: SyntaxProblem) -> str:
    return f"line {mistake.line}: found {mistake.found}; allowed: {mistake.allowed}"


def _check_identity(before: Object, ours: Object) -> None:
    for path in (("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace"), ("metadata", "uid")):
        old, new = field_at(before, path), field_at(ours, path)
        if old != new:
            raise Refusal(f"{'.'.join(path)} was {old} and is {new}: this field cannot be changed")


def _conflict(base: Object, ours: Object, theirs: Object, message: str) -> EditConflict:
    merged = merge_edits(base, ours, theirs)
    if merged is not None:
        merged["metadata"]["resourceVersion"] = theirs["metadata"]["resourceVersion"]
    combined = None if merged is None else to_yaml(merged)
    before, after = align_server_fields(base, ours, theirs)
    return EditConflict(to_yaml(before), to_yaml(after), to_yaml(theirs), combined, message)


def secret_values(secret: Object) -> dict[str, bytes]:
    """The values of a Secret, which the API holds as base64."""
    return {key: base64.b64decode(value) for key, value in sorted((secret.get("data") or {}).items())}


def field_at(manifest: Any, path: tuple[str, ...]) -> Any:
    """The value at a path, None if there is none."""
    for name in path:
        manifest = manifest.get(name) if isinstance(manifest, dict) else None
    return manifest
