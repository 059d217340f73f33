"""Puts the stored objects of a document's files into its manifests."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

from core.model.attachments.content import Content, Objects
from core.model.checks.manifests import reference
from core.model.schema.components import Component
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest

AnyDeclaration = TypeVar("AnyDeclaration", bound=Declaration)


def with_contents(declaration: AnyDeclaration, contents: Mapping[str, Content]) -> AnyDeclaration:
    """The declaration with each component's `manifests` expanded to all its objects, each once and in its namespace."""
    components = tuple(_expanded(component, contents) for component in declaration.components)
    return declaration.model_copy(update={"components": components})


def _expanded(component: Component, contents: Mapping[str, Content]) -> Component:
    if not isinstance(component, KubernetesManifest):
        return component
    files = (contents[path] for path in component.files)
    objects = [manifest for content in files if isinstance(content, Objects) for manifest in content.objects]
    objects += (manifest for _, manifest in component.inline_objects())
    unique = {reference(manifest, ""): manifest for manifest in map(component.placed, objects)}
    return component.model_copy(update={"manifests": tuple(unique.values())})
