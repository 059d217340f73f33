"""The model of a document. Each part validates itself; `core.model.checks` finds contradictions between them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import takewhile
from typing import Annotated, Any

from pydantic import Field, ValidationInfo, field_validator

from core.model.base import EMPTY_IF_NULL, Boolean, Declared, Path
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.components import Component
from core.model.schema.container import Application
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.duties import Backups, Firewall
from core.model.schema.machine_names import machines
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers import Inventory, Provider
from core.model.schema.release import HelmRelease
from core.model.schema.strings import Digest, DocumentPath, FilePath, Line
from core.support.errors import Refusal

_NAME_PATTERN = r"^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$"
NAME_RULE = "at most 40 lower-case letters, digits and dashes, beginning with a letter"

EnvironmentName = Annotated[str, Field(pattern=_NAME_PATTERN, description=NAME_RULE)]


def require_environment_name(name: str) -> None:
    """Raises `Refusal` unless an environment may have this name."""
    if not re.fullmatch(_NAME_PATTERN, name):
        raise Refusal(f"`{name}` is not a valid name", fix=f"use {NAME_RULE}")


def _default_firewall(fields: dict[str, Any]) -> Firewall | None:
    """Other providers' machines are behind security groups, or in a network of their own."""
    return Firewall() if isinstance(fields.get("provider"), Inventory) else None


class Declaration(Declared):
    """An environment's document before the check for contradictions."""

    environment: EnvironmentName
    """The environment's name in the tree and in commands. At most 40 characters, starting with a letter. Example:
    `shop`."""
    # Before the provider, so that a written document that is cut off still has it. None leaves the protection as it is.
    protected: Boolean | None = Field(None, description="true to refuse `destroy` and `abandon`; false ends that")
    """Whether `destroy` and `abandon` are [refused](../guides/losses.md#protection). Only deploying `protected: false`
    ends the protection. Default: as last deployed, at first `false`."""
    provider: Provider
    """[Where it runs](providers/README.md): on this computer (nspawn), your machines (inventory), stand-ins for trying
    things out (simulated), a cloud (openstack) or an existing cluster (kubeconfig)."""
    bundle: FilePath | None = Field(None, description="the path of a file that `gondolier bundle` has written")
    """A file from which [a closed network](../guides/closed-networks.md#bundles) gets all programs, images and
    packages. Example: `~/lab.bundle`."""
    backups: Backups | None = Field(None, description="a mapping with bucket, its credentials and a passphrase")
    """Has the machines write [scheduled backups](../guides/scheduled-backups.md) of etcd and all volumes to a bucket;
    not with the provider `kubeconfig`."""
    backup_exemptions: tuple[Line, ...] = Field(
        (), max_length=1000, description="a list of names of data that no backup can have, such as alpha/default/photos"
    )
    """Names of [data that no backup can have](../guides/backups.md#what-no-backup-has), and that backups may lack.
    Example: `[alpha/default/photos]`."""
    firewall: Firewall | None = Field(
        default_factory=_default_firewall, description="a mapping with ssh, api, cloud, ports, interfaces; or false"
    )
    """A [firewall](../guides/firewall.md) that closes all ports except SSH, the API and the public ones; `false` for
    none. Not with the provider `kubeconfig`. Default: on for an inventory."""
    attachments: Annotated[dict[DocumentPath, Digest], EMPTY_IF_NULL] = Field(
        {}, description="the digest of each path's stored content, as written when the document was saved"
    )
    """The digests of the [stored content](../guides/manifests.md#what-is-stored) of the files that the document names;
    saving fills it in. Example: `{}`."""
    components: tuple[Component, ...] = Field((), max_length=2500, description="a list of at most 2500 components")
    """Clusters, Docker hosts, and what runs on them, with unique names."""

    @field_validator("firewall", mode="before")
    @classmethod
    def _only_false_is_off(cls, value: Any, info: ValidationInfo) -> Any:
        if value is None:
            return _default_firewall(info.data)
        return None if value is False else {} if value is True else value

    @property
    def name(self) -> str:
        return self.environment

    def clusters(self) -> tuple[KubernetesCluster, ...]:
        return tuple(component for component in self.components if isinstance(component, KubernetesCluster))

    def pods(self, cluster: str | None = None) -> tuple[KubernetesPod, ...]:
        """The pods, or those of one cluster, in the document's order."""
        pods = (component for component in self.components if isinstance(component, KubernetesPod))
        return tuple(pod for pod in pods if cluster is None or pod.cluster == cluster)

    def hosts(self) -> tuple[DockerStandaloneHost, ...]:
        return tuple(component for component in self.components if isinstance(component, DockerStandaloneHost))

    def applications(self) -> Iterator[tuple[Path, KubernetesPod | DockerStandaloneHost, Application]]:
        """Each application that can have endpoints, as (path, component, application), in the document's order."""
        for index, component in enumerate(self.components):
            if isinstance(component, KubernetesPod | DockerStandaloneHost):
                for position, application in enumerate(component.applications):
                    yield ("components", index, "applications", position), component, application

    def manifests(self, cluster: str) -> tuple[KubernetesManifest, ...]:
        """The raw manifests of one cluster, in the document's order."""
        manifests = (component for component in self.components if isinstance(component, KubernetesManifest))
        return tuple(component for component in manifests if component.cluster == cluster)

    def manifests_before_releases(self, cluster: str) -> tuple[KubernetesManifest, ...]:
        """The raw manifests of one cluster that stand before its first release."""
        releases = {release.name for release in self.releases(cluster)}
        earlier = {part.name for part in takewhile(lambda part: part.name not in releases, self.components)}
        return tuple(manifest for manifest in self.manifests(cluster) if manifest.name in earlier)

    def releases(self, cluster: str | None = None) -> tuple[HelmRelease, ...]:
        """The Helm releases, or those of one cluster, in the document's order."""
        releases = (component for component in self.components if isinstance(component, HelmRelease))
        return tuple(release for release in releases if cluster is None or release.cluster == cluster)

    def pod_network(self, cluster: str) -> tuple[str, ...]:
        """The names of the components that are a cluster's pod network."""
        parts = (part for part in self.components if isinstance(part, KubernetesManifest | HelmRelease))
        return tuple(part.name for part in parts if part.pod_network and part.cluster == cluster)

    def component(self, name: str) -> Component:
        """The component with this name.

        Raises:
            KeyError: it does not exist.
        """
        for component in self.components:
            if component.name == name:
                return component
        raise KeyError(name)


def declared_machines(declaration: Declaration) -> dict[str, tuple[str, ...]]:
    """The names of the declared machines, by component."""
    nodes = {cluster.name: tuple(machine.name for machine in machines(cluster)) for cluster in declaration.clusters()}
    return nodes | {host.name: (host.machine,) for host in declaration.hosts()}
