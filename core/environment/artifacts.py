"""Where an environment's programs are downloaded from and cached."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

from core.machines.artifacts import Artifacts, VersionTable, mirror_urls
from core.machines.bundle.archive import Bundle
from core.providers.nspawn.image import cache_root
from core.store.home import expand_path
from core.store.settings import Settings
from core.support.errors import Refusal


def artifact_cache() -> Path:
    """The cache of verified downloads, beside the base images."""
    return cache_root() / "artifacts"


def open_artifacts(settings: Settings, table: VersionTable, bundle: str | None = None) -> Artifacts:
    """Artifacts with the mirrors and pins of the user's settings, or out of the bundle with this path."""
    pins = {_pin_key(name): digest for name, digest in settings.pins.items()}
    versions = replace(table, pins={**table.pins, **pins})
    mirrors = mirror_urls(os.environ, settings.mirrors)
    return Artifacts(artifact_cache(), mirrors, versions, Bundle(expand_path(bundle)) if bundle else None)


def _pin_key(name: str) -> tuple[str, str, str]:
    parts = name.split()
    if len(parts) != 3:
        raise Refusal(f"the pin {name!r} does not name an artifact, a version and an architecture", where="settings")
    return parts[0], parts[1], parts[2]
