"""Puts the stored objects of a document's files into its manifests, and their texts into machines and containers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

from core.model.attachments.content import Content, Objects, Text
from core.model.attachments.images import key_of, own_name, source_of
from core.model.base import Declared
from core.model.checks.manifests import reference
from core.model.machine_settings import WithSettings
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.components import Component
from core.model.schema.container import Application
from core.model.schema.container_settings import ContainerFile
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.machine_settings import MachineFile
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod

AnyDeclaration = TypeVar("AnyDeclaration", bound=Declaration)
Model = TypeVar("Model", bound=Declared)
Group = TypeVar("Group", bound=WithSettings)
File = TypeVar("File", MachineFile, ContainerFile)


def with_contents(declaration: AnyDeclaration, contents: Mapping[str, Content]) -> AnyDeclaration:
    """The declaration with each component's `manifests` expanded to all its objects, each once and in its namespace.

    A machine's or application's file has the `content` of its `source`, and an own `image` has its name.
    """
    named = (_with_own_images(component, declaration.attachments) for component in declaration.components)
    components = tuple(_expanded(component, contents) for component in named)
    return declaration.model_copy(update={"components": components})


def _with_own_images(component: Component, digests: Mapping[str, str]) -> Component:
    def named(application: Application) -> Application:
        if (source := source_of(application)) is None:
            return application
        image = own_name(component.name, application.name, digests[key_of(source)])
        return _changed(application, {"image": image, "build": None, "load": None, "platform": None})

    if not isinstance(component, KubernetesPod | DockerStandaloneHost):
        return component
    return _changed(component, {"applications": tuple(map(named, component.applications))})


def _expanded(component: Component, contents: Mapping[str, Content]) -> Component:
    if not isinstance(component, KubernetesManifest):
        return _with_texts(component, contents)
    files = (contents[path] for path in component.files)
    objects = [manifest for content in files if isinstance(content, Objects) for manifest in content.objects]
    objects += (manifest for _, manifest in component.inline_objects())
    unique = {reference(manifest, ""): manifest for manifest in map(component.placed, objects)}
    return component.model_copy(update={"manifests": tuple(unique.values())})


def _with_texts(component: Component, contents: Mapping[str, Content]) -> Component:
    if isinstance(component, KubernetesPod | DockerStandaloneHost):
        applications = tuple(_with_sources(application, contents) for application in component.applications)
        component = _changed(component, {"applications": applications})
    if isinstance(component, DockerStandaloneHost):
        return _with_files(component, contents)
    if not isinstance(component, KubernetesCluster):
        return component
    groups = {
        name: _with_files(getattr(component, name), contents) for name in ("control_plane", "workers", "gateways")
    }
    return _changed(component, groups | {"pools": tuple(_with_files(pool, contents) for pool in component.pools)})


def _with_files(group: Group, contents: Mapping[str, Content]) -> Group:
    return _changed(group, {"files": tuple(_with_text(file, contents) for file in group.files)})


def _with_sources(application: Application, contents: Mapping[str, Content]) -> Application:
    read = {path: _with_text(file, contents) for path, file in application.described_files.items()}
    return _changed(application, {"files": application.files | read})


def _with_text(file: File, contents: Mapping[str, Content]) -> File:
    content = contents.get(file.source or "")
    return file.model_copy(update={"content": content.text, "source": None}) if isinstance(content, Text) else file


def _changed(model: Model, fields: Mapping[str, object]) -> Model:
    """Only fields that differ are set, because checks tell those that a document sets from the defaults."""
    return model.model_copy(update={name: value for name, value in fields.items() if value != getattr(model, name)})
