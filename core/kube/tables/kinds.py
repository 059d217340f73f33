"""The kinds with typed rows and their tables; all other kinds use server-side tables."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from core.api.objects import Kind
from core.api.tables import Bound, Column, Health, LiveRow, Resource, TableShape
from core.kube.rows import (
    ClaimRow,
    CronJobRow,
    DaemonSetRow,
    DeploymentRow,
    EndpointSliceRow,
    EventRow,
    IngressRow,
    JobRow,
    NamespaceRow,
    NodeRow,
    PodRow,
    ReplicaSetRow,
    ReplicationControllerRow,
    ServiceRow,
    StatefulSetRow,
    reserved,
)
from core.kube.rows.gitops import ApplicationRow, ApplicationSetRow, FluxRow
from core.kube.tables import events, gitops, network, nodes, pods, storage, workloads
from core.support.lazy_dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TypedKind:
    """A kind with the type of its rows and the layout of its table."""

    kind: Kind
    row: type[Any]
    shape: TableShape


def _typed(
    kind: Kind,
    row: type[Any],
    columns: tuple[Column, ...],
    health: Callable[[Any], Health],
    reserved: Callable[[LiveRow, Resource, Bound], float] | None = None,
) -> TypedKind:
    def healthy(live: LiveRow) -> Health:
        own = health(live.row)
        return live.fault if live.fault and own in ("good", "busy") else own

    return TypedKind(kind, row, TableShape(kind, columns, healthy, reserved))


NODE = Kind("Node", "nodes", "v1", namespaced=False, short=("no",))
POD = Kind("Pod", "pods", "v1", short=("po",))
DEPLOYMENT = Kind("Deployment", "deployments", "apps/v1", short=("deploy", "dp"))
REPLICA_SET = Kind("ReplicaSet", "replicasets", "apps/v1", short=("rs",))
REPLICATION_CONTROLLER = Kind("ReplicationController", "replicationcontrollers", "v1", short=("rc",))
STATEFUL_SET = Kind("StatefulSet", "statefulsets", "apps/v1", short=("sts",))
DAEMON_SET = Kind("DaemonSet", "daemonsets", "apps/v1", short=("ds",))
JOB = Kind("Job", "jobs", "batch/v1")
CRON_JOB = Kind("CronJob", "cronjobs", "batch/v1", short=("cj",))
SERVICE = Kind("Service", "services", "v1", short=("svc",))
ENDPOINT_SLICE = Kind("EndpointSlice", "endpointslices", "discovery.k8s.io/v1")
INGRESS = Kind("Ingress", "ingresses", "networking.k8s.io/v1", short=("ing",))
CONFIG_MAP = Kind("ConfigMap", "configmaps", "v1", short=("cm",))
SECRET = Kind("Secret", "secrets", "v1", short=("sec",))
CLAIM = Kind("PersistentVolumeClaim", "persistentvolumeclaims", "v1", short=("pvc",))
NAMESPACE = Kind("Namespace", "namespaces", "v1", namespaced=False, short=("ns",))
EVENT = Kind("Event", "events", "v1", short=("ev",))

TYPED: tuple[TypedKind, ...] = (
    _typed(NODE, NodeRow, nodes.COLUMNS, nodes.health, reserved.of_node),
    _typed(POD, PodRow, pods.COLUMNS, pods.health, reserved.of_pod),
    _typed(DEPLOYMENT, DeploymentRow, workloads.DEPLOYMENT, workloads.health),
    _typed(REPLICA_SET, ReplicaSetRow, workloads.REPLICA_SET, workloads.health),
    _typed(REPLICATION_CONTROLLER, ReplicationControllerRow, workloads.REPLICA_SET, workloads.health),
    _typed(STATEFUL_SET, StatefulSetRow, workloads.STATEFUL_SET, workloads.health),
    _typed(DAEMON_SET, DaemonSetRow, workloads.DAEMON_SET, workloads.daemon_health),
    _typed(JOB, JobRow, workloads.JOB, workloads.job_health),
    _typed(CRON_JOB, CronJobRow, workloads.CRON_JOB, workloads.cron_health),
    _typed(SERVICE, ServiceRow, network.SERVICE, network.service_health),
    _typed(ENDPOINT_SLICE, EndpointSliceRow, network.ENDPOINT_SLICE, network.slice_health),
    _typed(INGRESS, IngressRow, network.INGRESS, network.ingress_health),
    _typed(CLAIM, ClaimRow, storage.CLAIMS, storage.claim_health),
    _typed(NAMESPACE, NamespaceRow, storage.NAMESPACES, storage.namespace_health),
    _typed(EVENT, EventRow, events.COLUMNS, events.health),
)

UNTYPED: tuple[Kind, ...] = (CONFIG_MAP, SECRET)
"""Known kinds with server-side tables, which count the entries without transferring their values."""

FLUX_KINDS = (
    Kind("Kustomization", "kustomizations", "kustomize.toolkit.fluxcd.io/v1"),
    Kind("HelmRelease", "helmreleases", "helm.toolkit.fluxcd.io/v2"),
    Kind("GitRepository", "gitrepositories", "source.toolkit.fluxcd.io/v1"),
    Kind("OCIRepository", "ocirepositories", "source.toolkit.fluxcd.io/v1"),
    Kind("HelmRepository", "helmrepositories", "source.toolkit.fluxcd.io/v1"),
    Kind("HelmChart", "helmcharts", "source.toolkit.fluxcd.io/v1"),
    Kind("Bucket", "buckets", "source.toolkit.fluxcd.io/v1"),
    Kind("ImageRepository", "imagerepositories", "image.toolkit.fluxcd.io/v1"),
    Kind("ImagePolicy", "imagepolicies", "image.toolkit.fluxcd.io/v1"),
    Kind("ImageUpdateAutomation", "imageupdateautomations", "image.toolkit.fluxcd.io/v1"),
)
APPLICATION = Kind("Application", "applications", "argoproj.io/v1alpha1")
APPLICATION_SET = Kind("ApplicationSet", "applicationsets", "argoproj.io/v1alpha1")

CUSTOM: tuple[TypedKind, ...] = (
    *(_typed(kind, FluxRow, gitops.FLUX, gitops.flux_health) for kind in FLUX_KINDS),
    _typed(APPLICATION, ApplicationRow, gitops.APPLICATION, gitops.application_health),
    _typed(APPLICATION_SET, ApplicationSetRow, gitops.APPLICATION_SET, gitops.set_health),
)
"""Custom kinds with typed rows; a cluster may lack them or serve another version, so it is always asked for them."""

_BY_ID = {typed.kind.id: typed for typed in (*TYPED, *CUSTOM)}


def typed_kind(kind: Kind) -> TypedKind | None:
    """The typed table of a kind, None if it uses the server-side table."""
    return _BY_ID.get(kind.id)


def known_kind(name: str) -> Kind | None:
    """The built-in kind with this name, None if it needs discovery."""
    lowered = name.lower()
    kinds = (*(typed.kind for typed in TYPED), *UNTYPED)
    return next((kind for kind in kinds if lowered in kind.names), None)
