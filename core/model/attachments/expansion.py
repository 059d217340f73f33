"""Puts the stored content of a document's paths into its components."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

from core.model.attachments.content import Content
from core.model.checks.manifests import reference
from core.model.schema.components import Component
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest

AnyDeclaration = TypeVar("AnyDeclaration", bound=Declaration)


def with_contents(declaration: AnyDeclaration, contents: Mapping[str, Content]) -> AnyDeclaration:
    """The declaration in which `manifests` has all objects of a component, each once, and no Lists.

    `contents` are by path; a path that is missing there adds nothing.
    """
    components = tuple(_expanded(component, contents) for component in declaration.components)
    return declaration.model_copy(update={"components": components})


def _expanded(component: Component, contents: Mapping[str, Content]) -> Component:
    if not isinstance(component, KubernetesManifest):
        return component
    objects = [manifest for path in component.files if path in contents for manifest in contents[path].objects]
    objects += (manifest for _, manifest in component.inline_objects())
    unique = {reference(manifest, ""): manifest for manifest in objects}
    return component.model_copy(update={"manifests": tuple(unique.values())})
