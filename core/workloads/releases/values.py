"""The values that Helm gets for a release, and how plans show them."""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import reduce
from typing import Any

from core.kube.helm.manifests import distinctive_secrets
from core.model.attachments.content import Values
from core.model.attachments.values import merged
from core.model.base import Path
from core.model.schema.env_values import SecretValue
from core.model.schema.release import HelmRelease, secret_references
from core.model.schema.secret import SecretReference
from core.store.secrets import read_secret
from core.support.redact import HIDDEN
from core.support.redact.known import KnownSecrets
from core.support.redact.objects import CHANGED, hide_secrets
from core.workloads.releases.charts import Charts

Table = dict[str, Any]

_PLACEHOLDER = "placeholder0for0a0secret"


def values_of(release: HelmRelease, charts: Charts, read: Callable[[SecretReference], str] = read_secret) -> Table:
    """The values of the files, then those in the document with their secrets. Raises `Refusal` if one is missing."""
    inline = copy.deepcopy(release.values)
    for path, reference in secret_references(release.values):
        _at(inline, path[:-1])[path[-1]] = read(SecretValue.model_validate(reference))
    files = (content.values for path in release.values_files if isinstance(content := charts.content(path), Values))
    return reduce(merged, (*files, inline), {})


def blind_values(release: HelmRelease, charts: Charts) -> Table:
    """The values with placeholders for secrets: for those that the document refers to, and those that look like one."""
    values = values_of(release, charts, lambda reference: _placeholder(reference.file or reference.env))
    blind: Table = _with_placeholders(values, hide_secrets(values))
    return blind


def _placeholder(source: str | None) -> str:
    """The placeholder for a secret: a plain word, which any template accepts. It changes with the secret's source."""
    return f"{_PLACEHOLDER}{hashlib.sha256(str(source).encode()).hexdigest()[:8]}"


def _with_placeholders(value: Any, hidden: Any) -> Any:
    if isinstance(value, dict):
        return {key: _with_placeholders(inner, hidden[key]) for key, inner in value.items()}
    if isinstance(value, list):
        return [_with_placeholders(*pair) for pair in zip(value, hidden, strict=True)]
    if value == hidden or str(value).startswith(_PLACEHOLDER):
        return value
    return str(hidden).replace(HIDDEN, _placeholder(None)) if isinstance(value, str) else 1


def secret_paths(releases: Iterable[HelmRelease]) -> set[Path]:
    """Where any of these declarations has a secret among its values."""
    return {path for release in releases for path, _ in secret_references(release.values)}


def texts_at(values: Table, paths: Iterable[Path]) -> Iterator[tuple[Path, str]]:
    """The texts that the values have at these paths."""
    for path in paths:
        with suppress(LookupError, TypeError):
            if isinstance(text := _at(values, path), str) and not isinstance(_at(values, path[:-1]), str):
                yield path, text


def error_secrets(tables: list[Table], paths: set[Path]) -> KnownSecrets:
    """The secrets that Helm's errors must not repeat, also in upper or lower case.

    The errors reach reports, the journal and the webhook.
    """
    secrets = [*distinctive_secrets(tables), *(text for table in tables for _, text in texts_at(table, paths))]
    return KnownSecrets(form for secret in secrets for form in (secret, secret.lower(), secret.upper()))


def shown_values(values: Table, before: Table, secret: set[Path]) -> Table:
    """The values without secrets, whatever their names and lengths; those that differ from `before` are marked."""
    shown: Table = hide_secrets(values, before)
    former = dict(texts_at(before, secret))
    for path, text in texts_at(values, secret):
        _at(shown, path[:-1])[path[-1]] = HIDDEN if former.get(path, text) == text else CHANGED
    return shown


def _at(data: Any, path: Path) -> Any:
    for part in path:
        data = data[part]
    return data
