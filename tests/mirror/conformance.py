"""Build Kubernetes' conformance tests, and the images that they ask for, into the cache's ``conformance/``.

Run as ``python -m tests.mirror.conformance``. Only the long suites need them, so ``.ci/setup`` does not.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.mirror import ash, build, conformance_recipes, images, oci, registry, store
from tests.mirror.components import COMPONENTS, Component
from tests.mirror.conformance_recipes import IMAGES, Image

PROGRAMS = Component(
    "kubernetes-e2e",
    {
        "ginkgo": "github.com/onsi/ginkgo/v2/ginkgo",
        "agnhost": "k8s.io/kubernetes/test/images/agnhost",
        "nnp": "k8s.io/kubernetes/test/images/nonewprivs",
        "sample-apiserver": "k8s.io/sample-apiserver",
    },
    ldflags=COMPONENTS["kubernetes"].ldflags,
)
"""Its module is that of `kubernetes` with more requirements, so that both share Go's build cache."""

_DATA = ("agnhost/porter", "kitten/html", "nautilus/html")
"""Folders of the module's test/images with files for images."""


def folder() -> Path:
    """Return the folder with everything of the conformance tests."""
    return store.cache() / "conformance"


def programs() -> Path:
    """Return the folder with `e2e.test`, `ginkgo` and what goes into images."""
    return folder() / "bin" / build.key_of(PROGRAMS, store.versions()["kubernetes"])


def _go(*arguments: str) -> str:
    variables = {"GOGC": "400", **os.environ, "CGO_ENABLED": "0", "GOWORK": "off"}
    module = build.module_folder(PROGRAMS)
    return subprocess.check_output(["go", *arguments], cwd=module, env=variables, text=True).strip()


def ensure_programs() -> None:
    """Compile the tests and their programs unless they are there; others may use the cache meanwhile."""
    version = store.versions()["kubernetes"]
    build.check_pin(PROGRAMS, version)
    if programs().is_dir():
        return
    with store.new_folder(programs()) as out:
        build.go_build(PROGRAMS, version, out)
        linker = f"-s -w {build.fill(PROGRAMS.ldflags, version)}"
        flags = (*build.compiler_flags(PROGRAMS), "-vet=off", "-ldflags", linker)
        _go("test", "-c", *flags, "-o", str(out / "e2e.test"), "k8s.io/kubernetes/test/e2e")
        source = Path(_go("list", "-m", "-f", "{{.Dir}}", "k8s.io/kubernetes"), "test/images")
        for name in _DATA:
            (out / "data" / name).mkdir(parents=True)
            for file in (source / name).iterdir():
                shutil.copyfile(file, out / "data" / name / file.name)


def layout_of(image: Image) -> Path:
    """Return the folder of an image's OCI layout."""
    return folder() / "images" / image.name.replace("/", "-").replace(":", "-")


def _key() -> str:
    # The key of nginx covers the recipes and files that these images share with the others.
    builds = (programs().name, build.programs_of("etcd").name, images.key_of(images.IMAGES["nginx"]))
    sources = (Path(__file__), Path(conformance_recipes.__file__), Path(ash.__file__))
    return store.short_key(*(name.encode() for name in builds), *(file.read_bytes() for file in sources))


def ensure_image(image: Image) -> None:
    """Make an image unless it is there."""
    mark = layout_of(image) / "key"
    if mark.exists() and mark.read_text() == _key():
        return
    with tempfile.TemporaryDirectory(dir=folder()) as root, store.new_folder(layout_of(image)) as layout:
        with store.exclusive():
            image.fill(Path(root), programs())
        if missing := image.missing_in(Path(root)):
            raise build.BuildError(f"{image.name} lacks what the tests use: {' '.join(missing)}")
        oci.write_layout(Path(root), layout, "image", image.settings)
        (layout / "key").write_text(_key())


def ensure() -> None:
    """Make everything that is missing."""
    ensure_programs()
    for image in IMAGES:
        ensure_image(image)


def push_images(address: str, netns: str) -> None:
    """Copy the images into the registry at an address (``IP:port``) in a network namespace."""
    for image in IMAGES:
        places = (f"oci:{layout_of(image)}:image", f"docker://{address}/{image.name}")
        copy = ["skopeo", "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false", *places]
        subprocess.run([*registry.inside(netns), *copy], check=True)


if __name__ == "__main__":
    started = time.monotonic()
    try:
        ensure()
    except build.BuildError as problem:
        sys.exit(str(problem))
    print(f"conformance tests and {len(IMAGES)} images ready {time.monotonic() - started:.0f} s")
