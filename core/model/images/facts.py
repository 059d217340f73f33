"""The volumes, user, ports and program that an image declares (OCI image specification, config.md)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from core.model.host_data import plain_path
from core.support.decodable import decodable
from core.support.errors import Refusal


@dataclass(frozen=True, slots=True)
class ImageFacts:
    """`volumes` are sorted absolute paths, and `ports` are written as in a Dockerfile: "5432/tcp" or "5432".

    `digest` is that of the image in its registry, if it has come from there.
    """

    volumes: tuple[str, ...] = ()
    user: str = ""
    ports: tuple[str, ...] = ()
    digest: str = field(default="", compare=False)
    entrypoint: tuple[str, ...] = ()
    command: tuple[str, ...] = ()


class _Settings(msgspec.Struct, frozen=True, rename="pascal"):
    volumes: dict[str, Any] | None = None
    user: str | None = None
    exposed_ports: dict[str, Any] | None = None
    entrypoint: list[str] | str | None = None
    cmd: list[str] | str | None = None


def parse_facts(settings: object, image: str, digest: str = "") -> ImageFacts:
    """The facts in the field `config` of an image's configuration. Raises `Refusal` if that is malformed."""
    try:
        parsed = msgspec.convert(settings or {}, decodable(_Settings))
    except msgspec.ValidationError as error:
        raise Refusal(f"its configuration is not valid: {error}", where=image) from None
    volumes, ports = volume_paths(parsed.volumes or ()), tuple(sorted(parsed.exposed_ports or ()))
    return ImageFacts(volumes, parsed.user or "", ports, digest, _words(parsed.entrypoint), _words(parsed.cmd))


def _words(program: list[str] | str | None) -> tuple[str, ...]:
    """Docker also accepts one word without a list (moby, api/types/strslice)."""
    return (program,) if program and isinstance(program, str) else tuple(program or ())


def volume_paths(declared: Iterable[str]) -> tuple[str, ...]:
    """The paths at which a runtime mounts these volumes, without those that no runtime or document accepts."""
    return tuple(sorted({plain_path(path) for path in declared if ":" not in path} - {"/"}))
