"""The schemas of pods and pod templates: the types of all fields that the simulator reads.

Other fields may have any value. Source: k8s.io/api/core/v1.
"""

from __future__ import annotations

from typing import Any

import msgspec

AnyObject = dict[str, Any]
StringMap = dict[str, str]
Quantities = dict[str, str | int | float]
IntOrString = int | str


class Schema(msgspec.Struct, rename="camel", gc=False):
    """A part of an object, with field names as in Kubernetes; absent fields are valid."""


class Owner(Schema):
    """An owner reference."""

    kind: str
    name: str
    uid: str
    api_version: str = ""
    controller: bool = False
    block_owner_deletion: bool = False


class Metadata(Schema):
    """An object's metadata."""

    name: str = ""
    generate_name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    creation_timestamp: str = ""
    deletion_timestamp: str = ""
    deletion_grace_period_seconds: int = 0
    labels: StringMap | None = None
    annotations: StringMap | None = None
    finalizers: list[str] | None = None
    owner_references: list[Owner] | None = None
    managed_fields: list[AnyObject] | None = None


class Condition(Schema):
    """A condition in a status."""

    type: str
    status: str
    reason: str = ""
    message: str = ""
    last_transition_time: str = ""


class Port(Schema):
    """A container's port."""

    container_port: int = 0
    name: str = ""
    protocol: str = "TCP"
    host_port: int = 0


class Variable(Schema):
    """An environment variable."""

    name: str = ""
    value: str = ""
    value_from: dict[str, AnyObject] | None = None


class MountSchema(Schema):
    """A volume mount."""

    name: str = ""
    mount_path: str = ""
    read_only: bool = False


class HttpGet(Schema):
    """An HTTP probe."""

    path: str = "/"
    port: IntOrString = 0
    scheme: str = "HTTP"


class Probe(Schema):
    """A probe."""

    http_get: HttpGet | None = None
    tcp_socket: AnyObject | None = None
    exec: AnyObject | None = None
    initial_delay_seconds: int = 0
    period_seconds: int = 10
    timeout_seconds: int = 1
    failure_threshold: int = 3
    success_threshold: int = 1


class Resources(Schema):
    """A container's resource requests and limits."""

    requests: Quantities | None = None
    limits: Quantities | None = None


class ContainerSchema(Schema):
    """A container."""

    name: str = ""
    image: str = ""
    image_pull_policy: str = ""
    command: list[str] | None = None
    args: list[str] | None = None
    env: list[Variable] | None = None
    env_from: list[AnyObject] | None = None
    ports: list[Port] | None = None
    resources: Resources | None = None
    volume_mounts: list[MountSchema] | None = None
    liveness_probe: Probe | None = None
    readiness_probe: Probe | None = None
    startup_probe: Probe | None = None
    security_context: AnyObject | None = None
    lifecycle: AnyObject | None = None
    tty: bool = False
    stdin: bool = False


class Toleration(Schema):
    """A toleration."""

    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str | None = None
    toleration_seconds: int | None = None


class Gate(Schema):
    """A readiness gate: a condition that must be true before the pod is ready."""

    condition_type: str


class Volume(Schema):
    """A volume."""

    name: str = ""
    config_map: AnyObject | None = None
    secret: AnyObject | None = None
    projected: AnyObject | None = None
    downward_a_p_i: AnyObject = msgspec.field(default_factory=dict, name="downwardAPI")
    host_path: AnyObject | None = None
    empty_dir: AnyObject | None = None
    persistent_volume_claim: AnyObject | None = None


class PodSpec(Schema):
    """A pod's spec."""

    containers: list[ContainerSchema] | None = None
    init_containers: list[ContainerSchema] | None = None
    volumes: list[Volume] | None = None
    node_name: str = ""
    node_selector: StringMap | None = None
    affinity: AnyObject | None = None
    tolerations: list[Toleration] | None = None
    topology_spread_constraints: list[AnyObject] | None = None
    readiness_gates: list[Gate] | None = None
    restart_policy: str = ""
    dns_policy: str = ""
    scheduler_name: str = ""
    service_account_name: str = ""
    service_account: str = ""
    priority_class_name: str = ""
    priority: int = 0
    termination_grace_period_seconds: int = 30
    active_deadline_seconds: int | None = None
    host_network: bool = False
    security_context: AnyObject | None = None
    image_pull_secrets: list[AnyObject] | None = None
    hostname: str = ""
    subdomain: str = ""


class EndedSchema(Schema):
    """The state of a terminated container."""

    exit_code: int = 0
    signal: int = 0
    reason: str = ""
    message: str = ""
    started_at: str = ""
    finished_at: str = ""


class Waiting(Schema):
    """The state of a container that has not started yet."""

    reason: str = ""
    message: str = ""


class State(Schema):
    """A container's state."""

    waiting: Waiting | None = None
    running: AnyObject | None = None
    terminated: EndedSchema | None = None


class ContainerStatus(Schema):
    """A container's status."""

    name: str
    ready: bool = False
    restart_count: int = 0
    state: State | None = None
    last_state: State | None = None


class PodStatus(Schema):
    """A pod's status."""

    phase: str = ""
    reason: str = ""
    message: str = ""
    pod_i_p: str = msgspec.field(default="", name="podIP")
    host_i_p: str = msgspec.field(default="", name="hostIP")
    nominated_node_name: str = ""
    conditions: list[Condition] | None = None
    container_statuses: list[ContainerStatus] | None = None
    init_container_statuses: list[ContainerStatus] | None = None


class Pod(Schema):
    """A pod."""

    metadata: Metadata
    spec: PodSpec
    status: PodStatus | None = None


class Template(Schema):
    """A pod template."""

    metadata: Metadata | None = None
    spec: PodSpec | None = None
