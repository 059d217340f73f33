"""The published manifests of Flux and the Prometheus operator, out of their Go modules, and the images that they name.

Run as ``python -m tests.mirror.operators`` to build what their suites need.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import yaml

from tests.mirror import build, debian, images, oci, recipes, store
from tests.mirror.components import COMPONENTS

CONTROLLERS = ("source-controller", "kustomize-controller", "helm-controller")

_RELEASED = {"crds": "config/crd", "deployment": "config/manager"}
"""The files of a controller's release, and the kustomizations from which its makers build them."""


@dataclass(frozen=True)
class _Image:
    """One static program; `repository` is without its host."""

    repository: str
    component: str
    program: str

    @property
    def tag(self) -> str:
        return f"v{store.versions()[self.component]}"


_IMAGES = (
    *(_Image(f"fluxcd/{name}", name, name) for name in CONTROLLERS),
    _Image("prometheus-operator/prometheus-operator", "prometheus-operator", "operator"),
    _Image("prometheus-operator/prometheus-config-reloader", "prometheus-operator", "prometheus-config-reloader"),
    _Image("prometheus/prometheus", "prometheus", "prometheus"),
)


def prometheus_bundle() -> Path:
    return _module("prometheus-operator/prometheus-operator", "prometheus-operator") / "bundle.yaml"


def write_flux(folder: Path) -> Path:
    """Copy Flux's manifests into a new folder; returns the kustomization that installs `CONTROLLERS`."""
    _copy(_module("fluxcd/flux2/v2", "flux") / "manifests", folder)
    for name in CONTROLLERS:
        _localise(folder / "bases" / name)
    install = yaml.safe_load((file := folder / "install/kustomization.yaml").read_text())
    install["resources"] = [part for part in install["resources"] if "bases" not in part or part.endswith(CONTROLLERS)]
    file.write_text(yaml.safe_dump(install))
    return file.parent


def push_images(registry: str) -> None:
    """Serve the images from the registry with this URL."""
    for image in _IMAGES:
        source, target = f"oci:{_ensure(image)}:{image.tag}", registry.replace("http:", "docker:")
        copy = ["skopeo", "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false", source]
        subprocess.run([*copy, f"{target}/{image.repository}:{image.tag}"], check=True)


def _localise(base: Path) -> None:
    """Take a controller's released files from its module.

    Events go nowhere, as after `flux install` without the notification controller (pkg/manifestgen/install).
    """
    for part, source in _RELEASED.items():
        _copy(_module(f"fluxcd/{base.name}", base.name) / source, base / part)
    for file, pattern, text in (
        (base / "kustomization.yaml", r"https://\S+\.(crds|deployment)\.yaml", r"\1"),
        (base / "patch.yaml", r"(--events-addr=)\S+", r"\1"),
    ):
        file.write_text(re.sub(pattern, text, file.read_text()))


def _copy(source: Path, target: Path) -> None:
    """Go keeps its modules read-only."""
    shutil.copytree(source, target)
    subprocess.run(["chmod", "-R", "u+w", target], check=True)


def _module(path: str, name: str) -> Path:
    command = ["go", "mod", "download", "-json", f"github.com/{path}@v{store.versions()[name]}"]
    return Path(
        json.loads(subprocess.check_output(command, cwd=store.HERE, env={**os.environ, "GOWORK": "off"}))["Dir"]
    )


def _ensure(image: _Image) -> Path:
    """The layout of an image, which is made unless it is there."""
    with store.exclusive():
        build.ensure(COMPONENTS[image.component])
        key = store.short_key(build.programs_of(image.component).name.encode(), Path(__file__).read_bytes())
        mark = store.image_layout(image.program) / "key"
        if not mark.exists() or mark.read_text() != key:
            with store.new_folder(mark.parent) as layout:
                _make(image, layout)
                (layout / "key").write_text(key)
    return mark.parent


def _make(image: _Image, layout: Path) -> None:
    debian.add_basics(root := layout / "root")
    recipes.put_program(image.component, image.program, root / "bin" / image.program)
    settings: oci.Json = {
        "Entrypoint": [f"/bin/{image.program}"],
        "User": "65534:65534",
        "Env": [f"PATH={images.PATH}"],
    }
    oci.write_layout(root, layout, image.tag, settings)
    shutil.rmtree(root)


if __name__ == "__main__":
    _module("fluxcd/flux2/v2", "flux")
    for each in _IMAGES:
        print(_ensure(each), flush=True)
