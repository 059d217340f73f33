"""The version table: compatible releases, where they are published, and how they are verified."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Literal
from urllib.parse import urlsplit

import yaml

from core.model.schema.versions import minor_of
from core.support.errors import Refusal

_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
"""libyaml if available: every command that uses machines reads the table."""

Digest = Literal["sha256", "sha512"]

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "amd64": "amd64", "arm64": "arm64"}
"""Architecture names as publishers use them, by the output of `uname -m` and by themselves."""


@dataclass(frozen=True, slots=True)
class ArtifactSource:
    """How an artifact is published; see versions.yaml."""

    url: str
    sums: str = ""
    digest: Digest = "sha256"
    strip: int = 0
    in_image: str = ""
    bare: str = ""
    version: str = ""


@dataclass(frozen=True, slots=True)
class Release:
    """A published file, or a program in a published image."""

    name: str
    version: str
    arch: str
    source: ArtifactSource
    pin: str = ""

    @property
    def url(self) -> str:
        return self.source.url.format(version=self.version, arch=self.arch)

    @property
    def mirror_path(self) -> str:
        """The URL's place in a mirror: the original host name, then the URL's path."""
        parts = urlsplit(self.url)
        return f"{parts.netloc}{parts.path}"

    @property
    def path(self) -> str:
        """The file's place in a cache or bundle: that in a mirror, unless it is taken out of an image."""
        return f"{self.mirror_path}-{self.arch}/{self.file}" if self.source.in_image else self.mirror_path

    @property
    def file(self) -> str:
        return (self.source.in_image or self.url).rpartition("/")[2]

    @property
    def bare(self) -> Release:
        """The program as a file of its own, if it is also published like that; else this release."""
        return replace(self, source=ArtifactSource(self.source.bare)) if self.source.bare else self

    @property
    def sums(self) -> str:
        """The file next to it that contains its checksum, or its URL if it is elsewhere; "" if there is none."""
        return self.source.sums.format(file=self.file, version=self.version, arch=self.arch)

    def sums_at(self, url: str) -> str:
        """Where its checksum is if the file itself is at `url`, which is the publisher's or in a mirror."""
        if not self.sums.startswith("https://"):
            return f"{url.rpartition('/')[0]}/{self.sums}"
        return url.removesuffix(self.mirror_path) + self.sums.removeprefix("https://")

    def __str__(self) -> str:
        return f"{self.name} {self.version} for {self.arch}"


@dataclass(frozen=True, slots=True)
class Removal:
    """A feature that a minor version removes, and the page that documents it."""

    what: str
    source: str


@dataclass(frozen=True, slots=True)
class VersionTable:
    """Compatible releases by Kubernetes minor version, and sources by artifact.

    `pins` are sha256 checksums by (name, version, arch); they take precedence over published ones. `removals` list
    what each minor version removes.
    """

    minors: Mapping[str, Mapping[str, str]]
    sources: Mapping[str, ArtifactSource]
    pins: Mapping[tuple[str, str, str], str] = field(default_factory=dict)
    removals: Mapping[str, tuple[Removal, ...]] = field(default_factory=dict)

    def versions(self, version: str) -> Mapping[str, str]:
        """The component versions for a Kubernetes version: "1.36" has the row's patch version, "1.36.7" its own.

        Raises:
            Refusal: the minor version is not supported.
        """
        minor = minor_of(version)
        if minor not in self.minors:
            raise Refusal(f"Kubernetes {minor} is not supported", fix=f"use {', '.join(self.minors)}")
        row = self.minors[minor]
        return row if version == minor else {**row, "kubernetes": version}

    def artifacts(self, versions: Mapping[str, str]) -> list[tuple[str, str]]:
        """All artifacts that machines with these component versions may need, with their versions."""
        candidates = ((name, versions.get(_versioned_as(name), "")) for name in self.sources)
        return [(name, version) for name, version in candidates if version]

    def independent(self, name: str) -> tuple[str, str]:
        """An artifact that is in no row, with its version."""
        return name, self.sources[name].version

    def release(self, name: str, version: str, arch: str) -> Release:
        """The published file of an artifact for a machine's architecture, under either of its names.

        Raises:
            Refusal: the artifact is unknown, or not published for the architecture.
        """
        if name not in self.sources:
            raise Refusal(f"unknown artifact {name}", fix=f"use one of {', '.join(self.sources)}")
        if arch not in ARCHITECTURES:
            raise Refusal(f"{name} is not published for {arch}", fix="use x86_64 or aarch64 machines")
        published_arch = ARCHITECTURES[arch]
        pin = self.pins.get((name, version, published_arch), "")
        release = Release(name, version, published_arch, self.sources[name], pin)
        return release.bare if pin else release


def _versioned_as(artifact: str) -> str:
    """The component whose version an artifact has."""
    return "kubernetes" if artifact.startswith("kube") else {"calicoctl": "calico"}.get(artifact, artifact)


def parse_table(text: str, pins: Mapping[tuple[str, str, str], str] | None = None) -> VersionTable:
    """Parse a table in the format of versions.yaml, with additional pins."""
    document = yaml.load(text, Loader=_LOADER)
    table_pins = {
        (name, version, arch): digest
        for name, versions in document.get("pins", {}).items()
        for version, architectures in versions.items()
        for arch, digest in architectures.items()
    }
    sources = {name: ArtifactSource(**fields) for name, fields in document["artifacts"].items()}
    removals = {
        minor: tuple(Removal(**removal) for removal in entries)
        for minor, entries in document.get("removals", {}).items()
    }
    return VersionTable(document["kubernetes"], sources, {**table_pins, **(pins or {})}, removals)


@cache
def version_table() -> VersionTable:
    """The built-in version table."""
    return parse_table(Path(__file__).with_name("versions.yaml").read_text(encoding="utf-8"))
