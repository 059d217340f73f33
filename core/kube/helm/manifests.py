"""The manifests of a release: read as Kubernetes' tools do, written without secrets, and compared with live objects.

Pure functions.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from core.agent.common.quantities import parse_quantity
from core.kube.client.api import Object
from core.kube.comparison.order import are_named, is_reordered
from core.kube.helm.storage import Hook, Release
from core.kube.helm.values import computed_values
from core.kube.objects.editing import to_yaml
from core.model.parsing.published_yaml import read_published
from core.model.parsing.syntax_problems import UnreadableYaml
from core.model.parsing.yaml_scalars import object_scalar
from core.support.errors import Trouble
from core.support.redact.known import NO_SECRETS, KnownSecrets
from core.support.redact.objects import hide_secrets, secrets_in

Identity = tuple[str, str, str, str]
"""The API version, kind, namespace and name of an object."""


def read_manifests(text: str, namespace: str) -> list[Object]:
    """The objects in a text with several documents; those without a namespace get this one."""
    documents = (parsed for parsed in _documents(text) if isinstance(parsed, dict) and parsed.get("kind"))
    return [_with_namespace(manifest, namespace) for document in documents for manifest in _items(document)]


def identity(manifest: Mapping[str, Any]) -> Identity:
    """The unique key of an object."""
    metadata = manifest.get("metadata") or {}
    return (
        str(manifest.get("apiVersion")),
        str(manifest["kind"]),
        str(metadata.get("namespace", "")),
        str(metadata.get("name")),
    )


def value_secrets(*releases: Release, also: Iterable[str] = ()) -> KnownSecrets:
    """The secrets in the values of these revisions, plus those in `also`. A template may write them anywhere."""
    return KnownSecrets([*distinctive_secrets([_all_values(release) for release in releases]), *also])


def distinctive_secrets(values: object) -> list[str | bytes]:
    """The secrets among values, except short words such as "postgres", which also occur in object and image names."""
    return [secret for secret in secrets_in(values) if not (secret.isalpha() and secret.islower() and len(secret) < 12)]


def notes_text(release: Release, *, reveal: bool) -> str:
    """The chart's notes, without what is hidden in the values, the manifests and the hooks."""
    if reveal:
        return release.info.notes
    texts = (release.manifest, *(hook.manifest for hook in release.hooks or ()))
    manifests = [manifest for text in texts for manifest in read_manifests(text, release.namespace)]
    return KnownSecrets(secrets_in([_all_values(release), *manifests])).redact(release.info.notes)


def manifest_text(text: str, *, reveal: bool, known: KnownSecrets = NO_SECRETS) -> str:
    """The text as Helm keeps it; documents with secrets are rewritten without them."""
    if reveal:
        return text
    return "\n---".join(_hidden_document(part, known) for part in _split(text))


def hooks_text(hooks: Sequence[Hook], *, reveal: bool, known: KnownSecrets = NO_SECRETS) -> str:
    """All hooks, each with its events."""
    texts = (manifest_text(hook.manifest, reveal=reveal, known=known).strip() for hook in hooks)
    return "---\n".join(f"# {', '.join(hook.events or ())}\n{text}\n" for hook, text in zip(hooks, texts, strict=True))


def release_text(release: Release, other: Release, *, reveal: bool) -> str:
    """The user's values and the manifests; secrets that differ from those of the other revision are marked."""
    values = release.config or {}
    shown = values if reveal else hide_secrets(values, other.config or {})
    objects, before = (read_manifests(side.manifest, release.namespace) for side in (release, other))
    manifests = objects_text(objects, before, reveal=reveal, known=value_secrets(release, other))
    return "\n".join(["# values", to_yaml(shown) if shown else "", manifests])


def objects_text(
    objects: Iterable[Object], others: Iterable[Object], *, reveal: bool, known: KnownSecrets = NO_SECRETS
) -> str:
    """These objects as YAML; secrets that differ from those in the same one of the others are marked."""
    before = {identity(other): other for other in others}
    shown = (
        manifest if reveal else hide_secrets(manifest, before.get(identity(manifest), manifest), known=known)
        for manifest in objects
    )
    return "---\n".join(
        f"# {manifest['kind']} {manifest['metadata'].get('name')}\n{to_yaml(manifest)}" for manifest in shown
    )


def _all_values(release: Release) -> Any:
    return computed_values(release.chart.values or {}, release.config or {})


def live_part(desired: Any, live: Any, field: str = "") -> Any:
    """The live values of the fields that a manifest sets.

    The server omits what is empty and writes quantities in its own way: both count as equal.
    """
    if isinstance(desired, dict) and isinstance(live, dict):
        return {key: live_part(value, live.get(key), key) for key, value in desired.items() if key in live or not value}
    if isinstance(desired, list) and isinstance(live, list):
        return _live_items(desired, live, field)
    if live is None and not desired:
        return desired
    return desired if desired == live or _same_quantity(desired, live) else live


def _live_items(desired: list[Any], live: list[Any], field: str) -> list[Any]:
    """The items of a list, paired by name where they have one; what only the cluster has is a difference."""
    if not (are_named(desired) and are_named(live)):
        paired = [live_part(desired_item, live_item) for desired_item, live_item in zip(desired, live, strict=False)]
        return paired + live[len(desired) :]
    declared = {item["name"]: item for item in desired}
    items = [live_part(declared.get(item["name"], item), item) for item in live]
    if is_reordered(field, desired, live):
        return items
    positions = {name: position for position, name in enumerate(declared)}
    return sorted(items, key=lambda item: positions.get(item["name"], len(positions)))


def _same_quantity(desired: Any, live: Any) -> bool:
    """Whether both are the same amount, such as 0.5 and "500m"."""
    try:
        return parse_quantity(str(desired)) == parse_quantity(str(live))
    except ValueError:
        return False


def _hidden_document(part: str, known: KnownSecrets) -> str:
    """A document without its secrets, which a comment may have, too; unchanged if it has none."""
    manifest = next(_documents(part), None)
    shown = hide_secrets(manifest, known=known)
    if shown == manifest or not isinstance(shown, dict):
        return known.hide(part)
    comments = [known.hide(line) for line in part.splitlines() if line.startswith("#")]
    return "\n".join(["", *comments, to_yaml(shown).rstrip()])


def _split(text: str) -> list[str]:
    """The documents of a text, with their comments."""
    return f"\n{text}".split("\n---")


def _documents(text: str) -> Iterator[Any]:
    """Parse a release's manifests.

    Helm has already accepted them, so mistakes that a user's file would be refused for are ignored.
    """
    try:
        yield from (tree.data for tree in read_published(text, object_scalar))
    except UnreadableYaml as error:
        what = f"line {error.mistake.line} of a release's manifests has {error.mistake.found}"
        raise Trouble(what, fix=f"correct the chart or its values; allowed: {error.mistake.allowed}") from None


def _items(manifest: Object) -> Sequence[Object]:
    """The objects of a list, or the object itself."""
    return manifest.get("items") or () if manifest["kind"].endswith("List") and "items" in manifest else (manifest,)


def _with_namespace(manifest: Object, namespace: str) -> Object:
    metadata = manifest.get("metadata") or {}
    return manifest | {"metadata": {**metadata, "namespace": metadata.get("namespace") or namespace}}
