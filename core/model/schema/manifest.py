"""The model of raw Kubernetes objects in a document."""

from __future__ import annotations

from typing import Any, Literal

from pydantic import Field

from core.model.base import Declared
from core.model.schema.strings import DnsLabel


class KubernetesManifest(Declared):
    """Kubernetes objects for a cluster; `core.model.checks.manifests` validates them.

    Namespaced objects without a namespace belong to `default`.
    """

    kind: Literal["KubernetesManifest"] = Field("KubernetesManifest", description="KubernetesManifest")
    name: DnsLabel
    cluster: DnsLabel = Field("", description="the name of a KubernetesCluster of this document")
    manifests: tuple[dict[str, Any], ...] = Field(
        (), description="a list of Kubernetes objects, each with apiVersion, kind, metadata.name"
    )
