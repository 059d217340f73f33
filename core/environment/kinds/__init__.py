"""The kinds of components, each in a module that answers the questions of `protocol`.

A kind imports its steps when they are asked for, because a status must not wait for that.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.environment.kinds.cluster import ClusterKind
from core.environment.kinds.docker_host import DockerHostKind
from core.environment.kinds.manifest import ManifestKind
from core.environment.kinds.pod import PodKind
from core.environment.kinds.protocol import Kind
from core.environment.kinds.release import ReleaseKind

KINDS: Mapping[str, Kind[Any]] = {
    "KubernetesCluster": ClusterKind(),
    "DockerStandaloneHost": DockerHostKind(),
    "KubernetesManifest": ManifestKind(),
    "HelmRelease": ReleaseKind(),
    "KubernetesPod": PodKind(),
}
"""The kinds by the document's field `kind`, in the order in which a plan lists their steps."""

TEMPLATED = frozenset(phase.stored for kind in KINDS.values() for phase in kind.templated)
"""The stored names of the phases whose output is only for those who may read every secret."""
