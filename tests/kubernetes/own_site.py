"""A site of one's own: nginx with a large layer and a small one, in a folder that Buildah builds."""

from __future__ import annotations

import json
import os
import random
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path

from tests.buildah import buildah_variables
from tests.kubernetes.inventory_machines import Entry
from tests.kubernetes.lab import Lab
from tests.mirror import store

CHANGE = 20_000
_DOCKERFILE = "FROM localhost/base\nCOPY version /usr/share/nginx/html/version\n"


@dataclass(frozen=True)
class OwnSite:
    """The folder with the site, its documents and Buildah's images."""

    folder: Path

    @property
    def variables(self) -> dict[str, str]:
        return buildah_variables(self.folder / "buildah", "overlay")

    @property
    def last_build(self) -> float:
        """The time at which Buildah has last added an image or a name to its list."""
        return (self.folder / "buildah/root/overlay-images/images.json").stat().st_mtime

    def prepare(self, size: int) -> None:
        """The base image has `size` more bytes, of which compression saves about half, as it does for programs."""
        (self.folder / "site").mkdir(parents=True)
        (self.folder / "site/Dockerfile").write_text(_DOCKERFILE)
        (self.folder / "site/foreign").write_text("FROM scratch\nCOPY version /\n")
        (self.folder / "large").write_text(random.Random(0).randbytes(size // 2).hex())
        # Buildah makes the layout's path the image's name, which the cache's is not fit for.
        (self.folder / "nginx").symlink_to(store.image_layout("nginx"))
        self.buildah("copy", "-q", base := self.buildah("from", "-q", "oci:nginx"), "large", "/large")
        # The tests' images have no history, without which Buildah adds no layer; squashing writes one.
        self.buildah("commit", "-q", "--squash", "--rm", base, "localhost/base")

    def write(self, version: str) -> None:
        """The page `/version` begins with this word."""
        (self.folder / "site/version").write_bytes(version.encode() + random.Random(version).randbytes(CHANGE))

    def buildah(self, *words: str) -> str:
        environment = os.environ | self.variables
        return subprocess.run(
            ["buildah", *words], env=environment, cwd=self.folder, stdout=subprocess.PIPE, text=True, check=True
        ).stdout.strip()

    def user(self, lab: Lab, *enter: str) -> Lab:
        """The lab's command line with this Buildah."""
        return replace(lab, enter=(*enter, "env", *(f"{name}={value}" for name, value in self.variables.items())))

    def document(self, name: str, registry: str, machine: Entry, **build: str) -> str:
        """The path of a document for one machine: a Docker host if the environment's name is `host`, else a cluster."""
        application = {
            "name": "site",
            "build": {"context": "site", **build},
            "ports": [{"port": 80, "scope": "public"}],
        }
        host = {"kind": "DockerStandaloneHost", "name": "web", "applications": [application]}
        cluster: dict[str, object] = {
            "kind": "KubernetesCluster",
            "name": "alpha",
            "version": store.kubernetes(),
            "network": "flannel",
        }
        cluster |= {"workers": {"count": 0}, "gateways": {"count": 0}, "registry": {"mirror": registry}}
        pod = {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [application]}
        provider = {"kind": "inventory", "machines": [machine]}
        declared = {
            "environment": name,
            "provider": provider,
            "components": [host] if name == "host" else [cluster, pod],
        }
        (file := self.folder / f"{name}.yaml").write_text(json.dumps(declared))
        return str(file)
