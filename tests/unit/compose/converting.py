"""Converts services that are written as `docker compose config` prints them."""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from core.api.home.init import InitRequest
from core.backend.init.compose_files import project_of
from core.backend.init.document import ProposedEnvironment, document_text
from core.model.checks.futile_values import futile_values
from core.model.checks.writers import several_writers
from core.model.compose.conversion import Conversion, convert
from core.model.compose.project import Target
from core.model.document import parse
from core.model.images.facts import ImageFacts

Spec = dict[str, Any]


def require_compose() -> None:
    """Skip the test on a computer without Compose."""
    versions = subprocess.getoutput("docker compose version; docker-compose version")
    if "Docker Compose version" not in versions:
        pytest.skip("needs Docker Compose")


@dataclass(frozen=True)
class Converted:
    """A conversion whose `text` is a valid document."""

    conversion: Conversion
    text: str

    def __getitem__(self, name: str) -> Spec:
        return next(application for application in self.conversion.applications if application["name"] == name)

    def said(self, weight: str) -> str:
        return "\n".join(f"{note.subject}: {note.text}" for note in self.conversion.notes if note.weight == weight)

    def secret(self, reference: Spec) -> str:
        return self.conversion.secrets[Path(reference["file"]).name]


def converted(
    services: dict[str, Spec],
    folder: Path = Path("/home/ada/shop"),
    top: Spec | None = None,
    images: dict[str, ImageFacts] | None = None,
    **target: Any,
) -> Converted:
    """Services without a `build` get an image; `images` is what registries have told."""
    specs = {key: ({} if "build" in spec else {"image": "example/app:1"}) | spec for key, spec in services.items()}
    project = project_of(json.dumps({"services": specs, **(top or {})}).replace("$", "$$"), folder)
    conversion = convert(
        replace(project, images=images or {}),
        Target("site", str(folder), "/secrets", host_paths=("/srv",), **target),
        {"alpha"},
    )
    site = ProposedEnvironment({"kind": "simulated"}, 1)
    text = document_text(InitRequest("site", docker=target.get("docker", False)), site, conversion)
    assert not list(several_writers(parse(text, extra_check=futile_values)))
    return Converted(conversion, text)


def port(target: int, published: str = "", **fields: str) -> Spec:
    return {"target": target, "protocol": "tcp", **fields} | ({"published": published} if published else {})


def bind(source: Path | str, target: str, **fields: Any) -> Spec:
    return {"type": "bind", "source": str(source), "target": target, **fields}


def needs(*keys: str, condition: str = "service_started") -> Spec:
    return {key: {"condition": condition} for key in keys}


def write(folder: Path, files: dict[str, str | bytes]) -> None:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
