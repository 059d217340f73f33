"""The schemas of nodes, namespaces, storage, events and custom kinds.

Source: k8s.io/api.
"""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.validation.pod_schemas import (
    AnyObject,
    Condition,
    Metadata,
    Quantities,
    Schema,
    StringMap,
)


class NodeSpec(Schema):
    """A node's spec."""

    unschedulable: bool = False
    taints: list[StringMap] | None = None
    pod_c_i_d_r: str = msgspec.field(default="", name="podCIDR")


class Address(Schema):
    """A node's address."""

    type: str
    address: str


class NodeStatus(Schema):
    """A node's status."""

    conditions: list[Condition] | None = None
    addresses: list[Address] | None = None
    capacity: Quantities | None = None
    allocatable: Quantities | None = None
    node_info: AnyObject | None = None


class Node(Schema):
    """A node."""

    metadata: Metadata
    spec: NodeSpec | None = None
    status: NodeStatus | None = None


class PhaseStatus(Schema):
    """A status with a phase."""

    phase: str = ""
    conditions: list[Condition] | None = None
    capacity: Quantities | None = None
    access_modes: list[str] | None = None


class NamespaceSpec(Schema):
    """A namespace's spec."""

    finalizers: list[str] | None = None


class Namespace(Schema):
    """A namespace."""

    metadata: Metadata
    spec: NamespaceSpec | None = None
    status: PhaseStatus | None = None


class Reference(Schema):
    """A reference to an object."""

    kind: str = ""
    namespace: str = ""
    name: str = ""


class StorageSpec(Schema):
    """The spec of a PersistentVolume or its claim."""

    access_modes: list[str] | None = None
    capacity: Quantities | None = None
    claim_ref: Reference | None = None


class StorageSchema(Schema):
    """A PersistentVolume or its claim."""

    metadata: Metadata
    spec: StorageSpec | None = None
    status: PhaseStatus | None = None


class ConfigMap(Schema):
    """A ConfigMap."""

    metadata: Metadata
    data: StringMap | None = None
    binary_data: StringMap | None = None
    immutable: bool = False


class Secret(Schema):
    """A Secret."""

    metadata: Metadata
    data: StringMap | None = None
    string_data: StringMap | None = None
    type: str = "Opaque"
    immutable: bool = False


class Involved(Reference):
    """The object that an event is about."""

    uid: str = ""
    field_path: str = ""


class Series(Schema):
    """The series of a repeated event."""

    count: int = 1
    last_observed_time: str = ""


class EventSchema(Schema):
    """An event."""

    metadata: Metadata
    involved_object: Involved | None = None
    source: StringMap | None = None
    series: Series | None = None
    type: str = ""
    reason: str = ""
    message: str = ""
    count: int = 1
    first_timestamp: str = ""
    last_timestamp: str = ""
    event_time: str = ""


class Names(Schema):
    """The names of a custom kind."""

    plural: str
    kind: str
    singular: str = ""
    short_names: list[str] | None = None
    categories: list[str] | None = None


class PrinterColumn(Schema):
    """A column of a custom kind's table."""

    name: str
    type: str
    json_path: str
    priority: int = 0


class Version(Schema):
    """A version of a custom kind."""

    name: str
    served: bool = True
    storage: bool = False
    subresources: dict[str, AnyObject] | None = None
    additional_printer_columns: list[PrinterColumn] | None = None


class DefinitionSpec(Schema):
    """A CustomResourceDefinition's spec."""

    group: str
    scope: str
    names: Names
    versions: list[Version]


class ConditionedStatus(Schema):
    """A status with conditions."""

    conditions: list[Condition] | None = None


class DefinitionSchema(Schema):
    """A CustomResourceDefinition."""

    metadata: Metadata
    spec: DefinitionSpec
    status: ConditionedStatus | None = None


class HooksSchema(Schema):
    """A webhook configuration."""

    metadata: Metadata
    webhooks: list[AnyObject] | None = None


class Plain(Schema):
    """Any other kind: only metadata and conditions are checked."""

    metadata: Metadata
    spec: AnyObject | None = None
    status: ConditionedStatus | None = None


class Custom(Schema):
    """A custom resource: only its metadata is checked."""

    metadata: Metadata
