"""Two releases of Miniflux, built from their Go modules, as the images that the tutorial names.

`python -m tests.mirror.miniflux_releases` builds them.
"""

from __future__ import annotations

import tempfile
from dataclasses import replace
from pathlib import Path

from tests.mirror import build, debian, images, oci, registry, store
from tests.mirror.components import Component

VERSIONS = ("2.3.5", "2.3.6")
_MODULE = "miniflux.app/v2"
_SOURCE = Component("miniflux", {"miniflux": _MODULE}, ldflags=f"-X {_MODULE}/internal/version.Version={{v}}")


def ensure(version: str) -> Path:
    """The OCI layout of a release, made unless the cache has it."""
    component = replace(_SOURCE, module=f"miniflux-{version}", inlining=False)
    layout = store.image_layout(f"miniflux-{build.key_of(component, version)}")
    with store.exclusive():
        if not layout.is_dir():
            _make(component, version, layout)
    return layout


def push_images(address: str, namespace: str) -> None:
    """Give the registry at this address each release under its own tag."""
    for version in VERSIONS:
        registry.push("miniflux", address, namespace, version, ensure(version))


def _make(component: Component, version: str, layout: Path) -> None:
    """Source: miniflux/v2, packaging/docker/alpine/Dockerfile; busybox stands in for Alpine."""
    image = images.IMAGES["miniflux"]
    with tempfile.TemporaryDirectory(prefix=".rootfs.", dir=store.cache()) as folder, store.new_folder(layout) as new:
        (programs := Path(folder, "usr/bin")).mkdir(parents=True)
        build.go_build(component, version, programs)
        debian.add_basics(Path(folder))
        debian.add_shell(Path(folder))
        oci.write_layout(Path(folder), new, image.tag, image.settings)


if __name__ == "__main__":
    for release in VERSIONS:
        print(ensure(release))
