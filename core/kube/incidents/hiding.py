"""Hides secrets in texts and manifests: every value of a namespace's Secrets, and what looks like a credential."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Any
from urllib.parse import quote

import msgspec

from core.kube import paths
from core.kube.access import Cluster, Object
from core.kube.objects import APPLIED, redact_secret
from core.support.errors import Trouble
from core.support.redact import HIDDEN, looks_secret, redact

_SHORTEST = 4
"""Shorter values are in every text, such as "1" or "yes"; they are no secrets."""

_PUBLIC = frozenset({"ca.crt", "namespace", "tls.crt"})
"""Keys of Secrets whose values everybody may know."""

_SAME_LENGTH = 8


class _SecretData(msgspec.Struct, frozen=True):
    data: dict[str, str] | None = None


class Hider:
    """Hides known secret values in every form in which they may be written, then what looks like a secret."""

    def __init__(self, values: Iterable[str]) -> None:
        forms = {form for value in values for form in _forms(value)}
        # The longest first: another value may be a part of it.
        self._forms: Sequence[str] = sorted(forms, key=len, reverse=True)

    def text(self, text: str) -> str:
        """A text without secrets."""
        return redact(self.known(text))

    def known(self, text: str) -> str:
        """A text without the known values."""
        for form in self._forms:
            if form in text:
                text = text.replace(form, HIDDEN)
        return text

    def manifest(self, manifest: Object) -> Object:
        """An object without secrets, also in variables and arguments; what `kubectl apply` repeats is left out."""
        found = redact_secret(manifest)
        metadata = {key: value for key, value in found["metadata"].items() if key != "managedFields"}
        annotations = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != APPLIED}
        metadata |= {"annotations": annotations} if annotations else {}
        hidden: Object = self._part(found | {"metadata": metadata})
        return hidden

    def _part(self, part: Any) -> Any:
        if isinstance(part, str):
            return self.text(part)
        if isinstance(part, list):
            return self._list(part)
        if not isinstance(part, dict):
            return part
        if isinstance(part.get("value"), str) and looks_secret(str(part.get("name", ""))):
            part = part | {"value": HIDDEN}
        return {key: self._part(value) for key, value in part.items()}

    def _list(self, entries: list[Any]) -> list[Any]:
        """A list; in arguments, the value after "--password" is hidden, too."""
        found = []
        for before, entry in zip(["", *entries], entries, strict=False):
            follows = isinstance(entry, str) and isinstance(before, str) and before.startswith("-")
            found.append(HIDDEN if follows and "=" not in before and looks_secret(before) else self._part(entry))
        return found


async def read_hider(cluster: Cluster, namespace: str) -> tuple[Hider, str]:
    """What hides the secrets of a namespace, and a note if they could not be read."""
    try:
        found = await cluster.list(paths.collection("v1", "secrets", namespace), _SecretData)
    except Trouble as trouble:
        return Hider(
            ()
        ), f"The Secrets of the namespace could not be read, so only what looks like one is hidden: {trouble}"
    values = [_decoded(value) for one in found for key, value in (one.data or {}).items() if key not in _PUBLIC]
    return Hider(values), ""


def _decoded(value: str) -> str:
    return base64.b64decode(value).decode(errors="replace")


def _forms(value: str) -> Iterator[str]:
    """A value as it may stand in YAML, JSON, an address or a Secret, and each of its lines."""
    lines = [line.strip() for line in value.splitlines()]
    encoded = base64.b64encode(value.encode()).decode()
    written = (value, value.strip(), " ".join(value.split()), *(lines if len(lines) > 1 else ()))
    for text in written:
        if len(text) >= _SHORTEST:
            yield from {text, json.dumps(text)[1:-1], json.dumps(text, ensure_ascii=False)[1:-1]}
            yield from {quote(text, safe=""), text.replace("'", "''")}
    if len(encoded) >= _SAME_LENGTH:
        yield encoded
