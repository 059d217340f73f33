"""A user who deploys from a folder to the real API server, with the commands."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from tests.simulator.home import Home


class User(Home):
    """A home with the administrator's kubeconfig, and a folder with the document of environment `name`."""

    def __init__(self, folder: Path, kubeconfig: Path, name: str) -> None:
        super().__init__(folder / "home")
        self.name = name
        self.folder = folder / "project"
        self.environ["KUBECONFIG"] = str(kubeconfig)
        self.environ |= {f"HELM_{part}_HOME": str(folder / "helm" / part) for part in ("CACHE", "CONFIG", "DATA")}

    def write(self, files: Mapping[str, str]) -> None:
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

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
