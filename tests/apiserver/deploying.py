"""Users who deploy from a folder to the real API server."""

from __future__ import annotations

import json
import secrets
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.helm.program import cluster_flags
from core.store.store import Store
from core.support.programs import run
from tests.releases import Operator, Part, isolate_helm, write_files
from tests.simulator.home import Home
from tests.simulator.lab import Lab


class User(Home):
    """A home with the administrator's kubeconfig, and a folder with the document of environment `name`."""

    def __init__(self, folder: Path, kubeconfig: Path, name: str) -> None:
        super().__init__(folder / "home")
        self.name = name
        self.folder = folder / "project"
        self.environ["KUBECONFIG"] = str(kubeconfig)

    def write(self, files: Mapping[str, str]) -> None:
        write_files(self.folder, files)

    def declare(self, *components: str, status: int = 0) -> str:
        """Apply a document with these components, whose namespace has the environment's name."""
        provider = f"{{kind: kubeconfig, context: real, namespace: {self.name}, create_namespace: true}}"
        items = "".join(f"\n  - {component}" for component in components) or " []"
        self.write({"document.yaml": f"environment: {self.name}\nprovider: {provider}\ncomponents:{items}\n"})
        return self.run("apply", str(self.folder / "document.yaml"), status=status)

    def changes(self) -> list[str]:
        """Action and subject of each change in the plan."""
        steps = self.json("plan", self.name)
        return [f"{change['action']} {change['subject']}" for step in steps for change in step["changes"]]


@dataclass
class Administrator(Operator):
    """An operator who also works on the cluster directly; `namespace` is that of the environment's objects."""

    cluster: Cluster
    namespace: str

    async def get(self, resource: str, name: str, namespace: str = "") -> Object:
        """An object of the core group, empty if there is none."""
        return await self.cluster.get(paths.item("v1", resource, namespace or self.namespace, name)) or {}

    async def helm(self, *words: str) -> str:
        """Run the program by hand."""
        async with cluster_flags(self.cluster, self.namespace) as flags:
            return (await run("helm", *words, *flags, timeout=120)).stdout


@asynccontextmanager
async def operator_of(
    cluster: Cluster, place: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Administrator]:
    """An administrator whose environment has a new namespace, and who calls the backend in this process."""
    namespace = f"shop-{secrets.token_hex(3)}"
    provider = {"kind": "kubeconfig", "context": "real", "namespace": namespace, "create_namespace": True}

    def document(*components: Part) -> str:
        return json.dumps({"environment": "shop", "provider": provider, "components": components})

    isolate_helm(monkeypatch, folder)
    monkeypatch.setenv("KUBECONFIG", str(place / "kubeconfig"))
    with Store(folder / "home") as store:
        yield Administrator(Lab(folder / "home", store, "shop"), folder / "project", document, cluster, namespace)
