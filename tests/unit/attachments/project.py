"""A folder with a document and the files that it names, saved as a front end does it."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from core.api.local.attachments import read_attachments
from core.backend import Backend
from core.model.document import DocumentError
from core.store.documents import parse_stored, with_attachments
from core.store.store import Store

HEAD = "environment: shop\nprovider: {kind: kubeconfig, context: dev, namespace: shop}\n"


def naming(*paths: str, rest: str = "") -> str:
    """A document whose component `raw` has these files."""
    return f"{HEAD}components:\n  - kind: KubernetesManifest\n    name: raw\n    files: [{', '.join(paths)}]\n{rest}"


def config_map(name: str, value: str = "blue") -> str:
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  sky: {value}\n"


class Project:
    """The user's folder, and the home that they save its document to."""

    def __init__(self, folder: Path, store: Store) -> None:
        self.folder = folder
        self.store = store
        self.backend = Backend(store)

    def write(self, files: Mapping[str, str | bytes]) -> None:
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)

    async def apply(self, text: str, files: Mapping[str, str | bytes] | None = None) -> str:
        self.write({"shop.yaml": text, **(files or {})})
        attachments = await read_attachments(text, self.folder / "shop.yaml")
        return await self.backend.documents.apply(text, "shop.yaml", attachments=attachments)

    async def problems(self, text: str, files: Mapping[str, str | bytes] | None = None) -> list[str]:
        """The mistakes for which a document is not saved."""
        before = self.store.drafts.list("shop")
        with pytest.raises(DocumentError) as raised:
            await self.apply(text, files)
        assert self.store.drafts.list("shop") == before
        return [str(problem).replace(f"{self.folder}/", "") for problem in raised.value.problems]

    def draft(self, environment: str = "shop") -> str:
        return self.store.drafts.list(environment)[0].document

    def objects(self, text: str = "") -> tuple[dict[str, Any], ...]:
        """The objects that a deployment of a stored document, by default the draft, gives its first component."""
        return with_attachments(self.store, parse_stored(text or self.draft(), "shop")).manifests("")[0].manifests

    def names(self) -> list[str]:
        return [manifest["metadata"]["name"] for manifest in self.objects()]

    def record_deployment(self) -> None:
        draft = self.store.drafts.list("shop")[0]
        self.store.deployments.end(
            self.store.deployments.begin("shop", "deploy", draft.document, "ada", draft=draft).id, "succeeded"
        )
