"""Checks that the fields of Helm releases fit together."""

from __future__ import annotations

import re
from collections.abc import Iterator

from pydantic import ValidationError

from core.model.base import Path
from core.model.contradiction import Contradiction
from core.model.schema.declaration import Declaration
from core.model.schema.env_values import SecretValue
from core.model.schema.release import MAX_NAME, OCI, HelmRelease, secret_references

_NAME = re.compile(r"[A-Za-z0-9][\w.-]*", re.ASCII)
_IN_REGISTRY = re.compile(rf"{OCI}[\w.-]+(:[0-9]+)?(/[\w.-]+)+", re.ASCII)


def release_contradictions(release: HelmRelease, base_path: Path) -> Iterator[Contradiction]:
    """Find all contradictions of a release; `base_path` is its path in the document."""
    about = tuple((*base_path, field) for field in ("chart", "repository", "version", "release"))
    for field, actual, allowed in (*_check_chart(release), *_check_version(release), *_check_name(release)):
        yield Contradiction((*base_path, field), actual, allowed, about)
    for path, reference in secret_references(release.values):
        try:
            SecretValue.model_validate(reference)
        except ValidationError:
            allowed = "`{kind: secret, file: PATH}` with an absolute path or `~/`, or `{kind: secret, env: VARIABLE}`"
            yield Contradiction((*base_path, "values", *path), "another mapping with `kind: secret`", allowed)


def repeated_releases(declaration: Declaration) -> Iterator[Contradiction]:
    """Find releases with the same name in one namespace."""
    first: dict[tuple[str, str, str], tuple[str, Path]] = {}
    for index, release in enumerate(declaration.components):
        if isinstance(release, HelmRelease):
            path: Path = ("components", index, "release" if release.release else "name")
            key = release.cluster, release.namespace or declaration.provider.namespace_of_pods, release.release_name
            component, first_path = first.setdefault(key, (release.name, path))
            if component != release.name:
                actual = f'the release "{release.release_name}" again'
                yield Contradiction(path, actual, "each release of a namespace once", (first_path,))


def _check_chart(release: HelmRelease) -> Iterator[tuple[str, str, str]]:
    # A URL may have a password in it.
    actual = "a URL with `@`" if "://" in release.chart and "@" in release.chart else f'"{release.chart}"'
    if release.repository is not None:
        if not _NAME.fullmatch(release.chart):
            yield "chart", actual, "with `repository`, the chart's name alone, such as traefik"
    elif release.chart.startswith(OCI):
        if not _IN_REGISTRY.fullmatch(release.chart):
            yield "chart", actual, "`oci://HOST/PATH` without a tag, a digest or a login"
    elif not release.is_local:
        yield "chart", actual, "`oci://HOST/PATH`, a path, or a chart's name with the URL in `repository`"
    elif release.login is not None:
        yield "login", "a mapping", "no login for a chart from a path"


def _check_version(release: HelmRelease) -> Iterator[tuple[str, str, str]]:
    if release.is_local and release.version is not None:
        allowed = "no version for a chart from a path; a chart from a repository needs its URL in `repository`"
        yield "version", f'"{release.version}"', allowed
    elif not release.is_local and release.version is None:
        yield "version", "nothing", "one version of the chart, such as 1.2.3"


def _check_name(release: HelmRelease) -> Iterator[tuple[str, str, str]]:
    if len(release.release_name) > MAX_NAME:
        field = "release" if release.release else "name"
        yield field, f"{len(release.release_name)} characters", f"at most {MAX_NAME} in the name of a release"
