"""What a worker on arm64 needs: Debian 13, the cross-compiled programs of a cluster with Flannel, and two images.

Run as ``python -m tests.mirror.arm64``.
"""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from core.providers.nspawn.image import PACKAGES
from tests.mirror import build, images, oci, registry, store
from tests.mirror.components import COMPONENTS, Component
from tests.mirror.systems import System

SYSTEM = System(
    "arm64",
    "trixie",
    (
        # Python and HAProxy are for gateways, and slow to install under emulation.
        *(name for name in PACKAGES if name not in ("python3", "haproxy")),
        *("linux-image-cloud-arm64", "initramfs-tools", "udev", "sudo", "busybox-static", "libseccomp-dev"),
    ),
    architecture="arm64",
)

_COMPONENTS = ("runc", "pause", "cni", "flannel-cni", "flannel", "containerd", "crictl", "etcd", "kubernetes")

_FORMATS = Path("/proc/sys/fs/binfmt_misc")


def programs_of(name: str) -> Path:
    """The folder with a component's programs."""
    return store.cache() / "arm64" / name / build.programs_of(name).name


def is_built() -> bool:
    return SYSTEM.root.is_dir() and all(programs_of(name).is_dir() for name in _COMPONENTS)


def push_images(address: str, netns: str) -> None:
    """Replace two images in a running registry by ones for both architectures."""
    programs = {"pause": programs_of("pause") / "pause", "busybox": SYSTEM.root / "usr/bin/busybox"}
    for name, place in {"pause": "pause", "busybox": "bin/busybox"}.items():
        with tempfile.TemporaryDirectory() as folder:
            root, layout, image = Path(folder, "root"), Path(folder, "layout"), images.IMAGES[name]
            (root / place).parent.mkdir(parents=True)
            shutil.copy(programs[name], root / place)
            oci.write_layout(root, layout, image.tag, image.settings, "arm64")
            oci.combine({"arm64": layout, "amd64": store.image_layout(name)}, Path(folder, "both"), image.tag)
            registry.push(name, address, netns, layout=Path(folder, "both"))


def main() -> None:
    with _emulation():
        SYSTEM.ensure()
    for name in _COMPONENTS:
        _ensure(_for_arm64(COMPONENTS[name]))
        print(f"{name} for arm64 is ready", flush=True)


@contextmanager
def _emulation() -> Iterator[None]:
    """The kernel runs programs for arm64 with QEMU; without systemd, nothing has registered that (binfmt.d(5))."""
    if not (_FORMATS / "register").exists():
        subprocess.run(["mount", "-t", "binfmt_misc", "binfmt_misc", _FORMATS], check=True)
    if is_new := not (_FORMATS / "qemu-aarch64").exists():
        (_FORMATS / "register").write_text(Path("/usr/lib/binfmt.d/qemu-aarch64.conf").read_text())
    try:
        yield
    finally:
        if is_new:
            (_FORMATS / "qemu-aarch64").write_text("-1")


def _for_arm64(component: Component) -> Component:
    artifacts = (
        replace(
            file, **{name: text.replace("amd64", "arm64") for name, text in vars(file).items() if "amd64" in str(text)}
        )
        for file in component.artifacts
    )
    return replace(component, artifacts=tuple(artifacts), inlining=False)


def _ensure(component: Component) -> None:
    version, programs = store.versions()[component.name], programs_of(component.name)
    libraries = {"PKG_CONFIG_SYSROOT_DIR": str(SYSTEM.root)}
    libraries["PKG_CONFIG_LIBDIR"] = str(SYSTEM.root / "usr/lib/aarch64-linux-gnu/pkgconfig")
    if not programs.is_dir():
        with store.new_folder(programs) as folder:
            build.go_build(component, version, folder, GOARCH="arm64", CC="aarch64-linux-gnu-gcc", **libraries)
            with store.exclusive():
                build.publish_all(component, version, folder, again=True)


if __name__ == "__main__":
    main()
