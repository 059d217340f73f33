"""Objects with the fields that rules read; the rows of `core.kube.rows` omit them to keep tables small."""

from __future__ import annotations

from datetime import datetime

import msgspec

from core.kube import rows
from core.kube.rows import ObjectReference, Part
from core.kube.rows.pods import ClaimSource


class FullMetadata(rows.Metadata, frozen=True):
    """Metadata with finalizers."""

    finalizers: tuple[str, ...] = ()


class FullCondition(rows.Condition, frozen=True):
    """A condition with the time of its last change."""

    last_transition_time: datetime | None = None


class FullResources(Part, frozen=True):
    """The requested and maximum amounts of a container."""

    requests: dict[str, str] = msgspec.field(default_factory=dict)
    limits: dict[str, str] = msgspec.field(default_factory=dict)


class Port(Part, frozen=True):
    """A declared port of a container."""

    container_port: int = 0
    name: str = ""
    protocol: str = "TCP"


class KeyReference(Part, frozen=True):
    """A ConfigMap, or one of its keys."""

    name: str = ""
    key: str = ""


class VariableSource(Part, frozen=True):
    """Where the value of one variable, or of many, comes from."""

    config_map_key_ref: KeyReference | None = None
    config_map_ref: KeyReference | None = None


class Variable(Part, frozen=True):
    """A variable, without its value."""

    value_from: VariableSource | None = None


class Mount(Part, frozen=True):
    """A volume of a container, or a part of it."""

    name: str = ""
    sub_path: str = ""


class FullContainer(rows.Container, frozen=True):
    """A container with its resources, its ports, and the sources of its settings."""

    resources: FullResources = FullResources()  # type: ignore[assignment]
    ports: tuple[Port, ...] = ()
    env: tuple[Variable, ...] = ()
    env_from: tuple[VariableSource, ...] = ()
    volume_mounts: tuple[Mount, ...] = ()


class FullTerminated(rows.Terminated, frozen=True):
    """How and when a container ended."""

    finished_at: datetime | None = None


class State(rows.ContainerState, frozen=True):
    """The state of a container, with the time of its end."""

    terminated: FullTerminated | None = None


class FullContainerStatus(rows.ContainerStatus, frozen=True):
    """The status of a container with the time of its last end."""

    state: State = State()
    last_state: State = State()

    @property
    def ended(self) -> FullTerminated | None:
        """How the container ended last, None if it never did."""
        return self.state.terminated or self.last_state.terminated


class ConfigMapSource(Part, frozen=True):
    """The ConfigMap of a volume; with `items`, its files have other names than its keys."""

    name: str = ""
    items: tuple[KeyReference, ...] = ()


class FullVolume(rows.Volume, frozen=True):
    """A volume with its claim or its ConfigMap."""

    persistent_volume_claim: ClaimSource | None = None
    ephemeral: dict[str, object] | None = None
    config_map: ConfigMapSource | None = None


class FullPodSpec(rows.PodSpec, frozen=True):
    """The specification of a pod."""

    containers: tuple[FullContainer, ...] = ()
    init_containers: tuple[FullContainer, ...] = ()
    volumes: tuple[FullVolume, ...] = ()
    restart_policy: str = "Always"
    scheduler_name: str = ""
    termination_grace_period_seconds: int | None = None


class FullPodStatus(rows.PodStatus, frozen=True):
    """The status of a pod."""

    conditions: tuple[FullCondition, ...] = ()
    container_statuses: tuple[FullContainerStatus, ...] = ()
    init_container_statuses: tuple[FullContainerStatus, ...] = ()


class Pod(rows.PodRow, frozen=True):
    """A pod."""

    metadata: FullMetadata
    spec: FullPodSpec = FullPodSpec()
    status: FullPodStatus = FullPodStatus()


class OwnedKeys(Part, frozen=True):
    """The keys of a ConfigMap that a manager owns, each as "f:KEY"."""

    data: dict[str, object] = msgspec.field(default_factory=dict, name="f:data")
    binary_data: dict[str, object] = msgspec.field(default_factory=dict, name="f:binaryData")


class Manager(Part, frozen=True):
    """An entry of `managedFields`."""

    time: datetime | None = None
    fields_v1: OwnedKeys = msgspec.field(default_factory=OwnedKeys)


class ManagedMetadata(rows.Metadata, frozen=True):
    """Metadata with the managers of fields."""

    managed_fields: tuple[Manager, ...] = ()


class ConfigMap(Part, frozen=True):
    """A ConfigMap without its content."""

    metadata: ManagedMetadata


class FullEndpoint(rows.Endpoint, frozen=True):
    """An endpoint with its pod."""

    target_ref: ObjectReference = ObjectReference()


class Slice(rows.EndpointSliceRow, frozen=True):
    """An EndpointSlice."""

    endpoints: tuple[FullEndpoint, ...] | None = None


class FullNodeStatus(rows.NodeStatus, frozen=True):
    """The status of a node."""

    conditions: tuple[FullCondition, ...] = ()


class Node(rows.NodeRow, frozen=True):
    """A node."""

    metadata: FullMetadata
    status: FullNodeStatus = FullNodeStatus()


class FullClaimSpec(Part, frozen=True):
    """The specification of a claim; None means the default class, "" that there is none."""

    volume_name: str = ""
    storage_class_name: str | None = None


class Claim(Part, frozen=True):
    """A PersistentVolumeClaim."""

    metadata: FullMetadata
    spec: FullClaimSpec = FullClaimSpec()
    status: rows.ClaimStatus = rows.ClaimStatus()


class ClassAnnotations(rows.Annotations, frozen=True):
    """Annotations with the mark of the default class."""

    default: str = msgspec.field(default="", name="storageclass.kubernetes.io/is-default-class")


class ClassMetadata(rows.Metadata, frozen=True):
    """The metadata of a class."""

    annotations: ClassAnnotations = ClassAnnotations()


class StorageClass(Part, frozen=True):
    """A StorageClass."""

    metadata: ClassMetadata
    provisioner: str = ""


class FullWorkloadStatus(rows.WorkloadStatus, frozen=True):
    """The status of a Deployment, ReplicaSet or StatefulSet."""

    conditions: tuple[FullCondition, ...] = ()


class FullRevision(rows.Annotations, frozen=True):
    """Annotations with the number of a Deployment's revision."""

    number: str = msgspec.field(default="", name="deployment.kubernetes.io/revision")


class WorkloadMetadata(FullMetadata, frozen=True):
    """The metadata of a workload."""

    annotations: FullRevision = FullRevision()


class Workload(rows.WorkloadRow, frozen=True):
    """A Deployment, ReplicaSet or StatefulSet."""

    metadata: WorkloadMetadata
    status: FullWorkloadStatus = FullWorkloadStatus()


class FullJobStatus(rows.JobStatus, frozen=True):
    """The status of a job."""

    conditions: tuple[FullCondition, ...] = ()


class Job(rows.JobRow, frozen=True):
    """A Job."""

    metadata: FullMetadata
    status: FullJobStatus = FullJobStatus()


class ConditionsStatus(Part, frozen=True):
    """A status with a phase and conditions."""

    phase: str = ""
    conditions: tuple[FullCondition, ...] = ()


class Namespace(Part, frozen=True):
    """A Namespace."""

    metadata: FullMetadata
    status: ConditionsStatus = ConditionsStatus()


class AutoscalerSpec(Part, frozen=True):
    """The limits of an autoscaler."""

    scale_target_ref: ObjectReference = ObjectReference()
    min_replicas: int = 1
    max_replicas: int = 0


class Autoscaler(Part, frozen=True):
    """A HorizontalPodAutoscaler."""

    metadata: FullMetadata
    spec: AutoscalerSpec = AutoscalerSpec()
    status: ConditionsStatus = ConditionsStatus()


def has_earlier_revision(row: object) -> bool:
    """Whether a workload has an earlier revision; scaling a Deployment creates none, but counts as a generation."""
    if isinstance(row, Workload) and row.metadata.annotations.number:
        return row.metadata.annotations.number != "1"
    return isinstance(row, Workload | rows.DaemonSetRow) and row.metadata.generation > 1
