"""Rows of the objects of Flux and Argo CD.

All kinds of Flux share one row, because their fields have the same names: fluxcd/kustomize-controller,
api/v1/kustomization_types.go; fluxcd/helm-controller, api/v2/helmrelease_types.go and snapshot_types.go;
fluxcd/source-controller, api/v1; fluxcd/image-reflector-controller and image-automation-controller, api/v1.
Argo CD: argoproj/argo-cd, pkg/apis/application/v1alpha1/types.go and applicationset_types.go.
"""

from __future__ import annotations

from datetime import datetime

import msgspec

from core.kube.rows.common import Metadata, Part


class SourceReference(Part, frozen=True):
    """The source of a Flux object; without a namespace it is in that of the object."""

    kind: str = ""
    name: str = ""
    namespace: str = ""


class ChartSpec(Part, frozen=True):
    """The chart of a HelmRelease."""

    chart: str = ""
    version: str = ""
    source_ref: SourceReference = SourceReference()


class ChartTemplate(Part, frozen=True):
    """The template of the HelmChart of a HelmRelease."""

    spec: ChartSpec = ChartSpec()


class FluxSpec(Part, frozen=True):
    """What a Flux object declares; `chart` is a name in a HelmChart."""

    suspend: bool = False
    url: str = ""
    image: str = ""
    endpoint: str = ""
    path: str = ""
    source_ref: SourceReference | None = None
    chart_ref: SourceReference | None = None
    chart: ChartTemplate | str | None = None


class FluxCondition(Part, frozen=True):
    """A condition of a Flux object or an ApplicationSet."""

    type: str
    status: str = ""
    reason: str = ""
    message: str = ""


class Artifact(Part, frozen=True):
    """What a source has fetched."""

    revision: str = ""


class ImageReference(Part, frozen=True):
    """The image that an ImagePolicy has chosen."""

    name: str = ""
    tag: str = ""


class Snapshot(Part, frozen=True):
    """A release in the history of a HelmRelease; entries of other histories have none of these fields."""

    name: str = ""
    namespace: str = ""
    chart_name: str = ""
    chart_version: str = ""


class FluxStatus(Part, frozen=True):
    """The state of a Flux object; the newest snapshot comes first."""

    conditions: tuple[FluxCondition, ...] = ()
    last_applied_revision: str = ""
    last_attempted_revision: str = ""
    last_push_commit: str = ""
    artifact: Artifact | None = None
    latest_ref: ImageReference | None = None
    history: tuple[Snapshot, ...] = ()


class FluxRow(Part, frozen=True):
    """Any object of Flux."""

    metadata: Metadata
    spec: FluxSpec = FluxSpec()
    status: FluxStatus = FluxStatus()


class ApplicationSource(Part, frozen=True):
    """A source of an Application: a path in a repository, or a chart."""

    repo_url: str = msgspec.field(default="", name="repoURL")
    path: str = ""
    chart: str = ""
    target_revision: str = ""


class Automated(Part, frozen=True):
    """The automated sync of an Application; `enabled` came with Argo CD 3.1, and None means enabled."""

    enabled: bool | None = None
    self_heal: bool | None = None


class SyncPolicy(Part, frozen=True):
    """How an Application is synced."""

    automated: Automated | None = None


class ApplicationSpec(Part, frozen=True):
    """What an Application declares: one source or several."""

    source: ApplicationSource | None = None
    sources: tuple[ApplicationSource, ...] = ()
    sync_policy: SyncPolicy = SyncPolicy()


class SyncStatus(Part, frozen=True):
    """Whether the live state matches the desired state."""

    status: str = ""
    revision: str = ""
    revisions: tuple[str, ...] = ()


class ApplicationHealth(Part, frozen=True):
    """The health of all objects of an Application."""

    status: str = ""
    message: str = ""


class OperationState(Part, frozen=True):
    """The last sync of an Application."""

    phase: str = ""
    message: str = ""
    finished_at: datetime | None = None


class ApplicationStatus(Part, frozen=True):
    """The state of an Application; its conditions are errors and warnings."""

    sync: SyncStatus = SyncStatus()
    health: ApplicationHealth = ApplicationHealth()
    operation_state: OperationState | None = None
    conditions: tuple[FluxCondition, ...] = ()


class ApplicationRow(Part, frozen=True):
    """An Application of Argo CD."""

    metadata: Metadata
    spec: ApplicationSpec = ApplicationSpec()
    status: ApplicationStatus = ApplicationStatus()


class ApplicationSetStatus(Part, frozen=True):
    """The state of an ApplicationSet."""

    conditions: tuple[FluxCondition, ...] = ()


class ApplicationSetRow(Part, frozen=True):
    """An ApplicationSet of Argo CD, which generates Applications."""

    metadata: Metadata
    status: ApplicationSetStatus = ApplicationSetStatus()
