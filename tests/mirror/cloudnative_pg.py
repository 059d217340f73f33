"""CloudNativePG's published manifest, out of its Go module, and the image that it names.

Run as ``python -m tests.mirror.cloudnative_pg`` to build what its suites need.
"""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
from pathlib import Path

from tests.mirror import build, debian, images, oci, recipes, store
from tests.mirror.components import COMPONENTS

NAME = "cloudnative-pg"
POSTGRES = "postgres-trixie"
"""The image of the instances: any with PostgreSQL's programs will do (its docs, "Container Image Requirements")."""


def manifest() -> Path:
    """The file of the release, as its makers publish it."""
    command = ["go", "mod", "download", "-json", f"github.com/{NAME}/{NAME}"]
    folder, variables = build.module_folder(COMPONENTS[NAME]), {**os.environ, "GOWORK": "off"}
    module = json.loads(subprocess.check_output(command, cwd=folder, env=variables))["Dir"]
    return Path(module, f"releases/cnpg-{store.versions()[NAME]}.yaml")


def ensure() -> None:
    with store.exclusive():
        build.ensure(COMPONENTS[NAME])
        images.ensure(POSTGRES)


def push_image(registry: str) -> None:
    """Serve the operator's image from the registry with this URL."""
    ensure()
    tag = store.versions()[NAME]
    with store.exclusive(), tempfile.TemporaryDirectory(prefix=f".{NAME}.", dir=store.cache()) as folder:
        root, layout = Path(folder, "root"), Path(folder, "layout")
        _fill(root)
        oci.write_layout(root, layout, tag, {"Entrypoint": ["/manager"], "User": "65532:65532", "WorkingDir": "/"})
        copy = ["skopeo", "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false", f"oci:{layout}:{tag}"]
        subprocess.run([*copy, f"{registry.replace('http:', 'docker:')}/{NAME}/{NAME}:{tag}"], check=True)


def _fill(root: Path) -> None:
    """Source: the module's Dockerfile."""
    debian.add_basics(root)
    recipes.put_program(NAME, "manager", root / "operator/manager_amd64")
    (root / "manager").symlink_to("operator/manager_amd64")


if __name__ == "__main__":
    ensure()
