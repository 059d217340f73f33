"""The passwords that a chart has generated, and the claims whose data may depend on them.

A value counts as generated if it has a word that is neither in the release's values nor in its templates. Helm does not
keep the templates of a chart's dependencies, so what only those write counts as generated, too.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from core.engine.step import Loss
from core.kube.client import paths
from core.kube.client.api import Object
from core.kube.helm.storage import Release
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext

_RENEWABLE = ("kubernetes.io/tls", "kubernetes.io/service-account-token")
"""Types of Secrets that unlock no data."""

_WORD = re.compile(r"\w{4,}")


@dataclass(frozen=True, slots=True)
class Password:
    """The `keys` of a Secret whose generated values are about to be deleted or replaced."""

    secret: ObjectRef
    keys: Sequence[str]

    def text(self, verb: str, claims: Sequence[str]) -> str:
        data = f"claim {claims[0]} stays" if len(claims) == 1 else f"claims {', '.join(claims)} stay"
        return f"{self.secret} {verb} its generated {', '.join(self.keys)}, while {data} with the data"

    def loss(self, cluster: str, claims: Sequence[str]) -> Loss:
        name = f"{cluster}/{self.secret.namespace}/secret/{self.secret.name}"
        return Loss("object", name, self.text("loses", claims))

    def replacement(self, cluster: str, claims: Sequence[str]) -> Loss:
        text = f"the password changes: {self.text('replaces', claims)}; to keep it, put the present one into the values"
        return replace(self.loss(cluster, claims), text=text)


def source_of(releases: Iterable[Release]) -> str:
    """All text from which the templates of these revisions can have taken a value."""
    return "\n".join(
        text
        for release in releases
        for text in (
            release.name,
            release.namespace,
            *_texts([release.config, release.chart.values]),
            *((file.data or b"").decode(errors="replace") for file in release.chart.texts),
        )
    )


def leaving_password(name: ObjectRef, live: Object, successor: Object | None, source: str) -> Iterator[Password]:
    """The generated values of a live Secret that its successor lacks."""
    if name.built_in == "Secret" and live.get("type") not in _RENEWABLE:
        remaining = values_in(successor or {})
        keys = [key for key, value in values_in(live).items() if remaining.get(key) != value]
        if generated := [key for key in keys if _is_generated(values_in(live)[key], source)]:
            yield Password(name, generated)


def values_in(secret: Object) -> dict[str, str]:
    """The texts of a Secret, or of its manifest."""
    encoded, plain = (secret.get(field) or {} for field in ("data", "stringData"))
    return {key: _decoded(value) for key, value in encoded.items()} | {key: str(text) for key, text in plain.items()}


def _decoded(text: object) -> str:
    try:
        return base64.b64decode(str(text or "")).decode(errors="replace")
    except ValueError:
        return str(text)


def _is_generated(value: str, source: str) -> bool:
    if value in source or base64.b64encode(value.encode()).decode() in source:
        return False
    words = set(_WORD.findall(value))
    return not words or any(word not in source for word in words)


def _texts(data: Any) -> Iterator[str]:
    """The keys and the values at any depth."""
    if isinstance(data, dict | list):
        for inner in (*data, *data.values()) if isinstance(data, dict) else data:
            yield from _texts(inner)
    else:
        yield str(data)


async def staying_claims(
    context: WorkloadContext, manifests: Mapping[ObjectRef, Object], losses: Iterable[Loss]
) -> list[str]:
    """The existing claims that these objects are, mount or create, except those in `losses`."""
    cluster, lost = await context.cluster(), {loss.name for loss in losses}
    patterns = {
        (name.namespace, pattern) for name, part in manifests.items() for pattern in _claim_patterns(name, part)
    }
    claims = [
        f"{namespace}/{claim['metadata']['name']}"
        for namespace in sorted({namespace for namespace, _ in patterns})
        for claim in await cluster.list(paths.collection("v1", "persistentvolumeclaims", namespace), dict)
        if any(place == namespace and re.fullmatch(pattern, claim["metadata"]["name"]) for place, pattern in patterns)
    ]
    return [claim for claim in claims if f"{context.name}/{claim}" not in lost]


def _claim_patterns(name: ObjectRef, manifest: Object) -> Iterator[str]:
    if name.built_in == "PersistentVolumeClaim":
        yield re.escape(name.name)
    spec = manifest.get("spec") or {}
    for template in spec.get("volumeClaimTemplates") or () if name.built_in == "StatefulSet" else ():
        yield re.escape(f"{(template.get('metadata') or {}).get('name')}-{name.name}-") + r"\d+"
    yield from map(re.escape, _mounted(spec))


def _mounted(data: Any) -> Iterator[str]:
    if isinstance(data, dict) and isinstance(data.get("claimName"), str):
        yield data["claimName"]
    for inner in data.values() if isinstance(data, dict) else data if isinstance(data, list) else ():
        yield from _mounted(inner)
