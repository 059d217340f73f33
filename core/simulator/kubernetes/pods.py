"""Typed views of pods with only the fields that controllers, the scheduler and kubelets use.

Rows are decoded directly from the stored JSON; thousands of pods fit in a few megabytes.
"""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.unstructured import Key, Object, parse_time

FINISHED = ("Succeeded", "Failed")


class _Part(msgspec.Struct, frozen=True, rename="camel", gc=False):
    """A part of a row."""


class OwnerRow(_Part, frozen=True):
    """An owner reference."""

    api_version: str = ""
    kind: str = ""
    name: str = ""
    uid: str = ""
    controller: bool = False


class MetaRow(_Part, frozen=True):
    """An object's metadata."""

    name: str
    namespace: str = ""
    uid: str = ""
    labels: dict[str, str] | None = None
    annotations: dict[str, str] | None = None
    owner_references: tuple[OwnerRow, ...] = ()
    finalizers: tuple[str, ...] = ()
    creation_timestamp: str = ""
    deletion_timestamp: str = ""


class PortRow(_Part, frozen=True):
    """A container's port."""

    container_port: int
    name: str = ""
    host_port: int = 0
    protocol: str = "TCP"


class ResourcesRow(_Part, frozen=True):
    """A container's resource requests and limits."""

    requests: dict[str, str | int | float] | None = None
    limits: dict[str, str | int | float] | None = None


class ContainerRow(_Part, frozen=True):
    """A container of a pod."""

    name: str
    ports: tuple[PortRow, ...] = ()
    resources: ResourcesRow = ResourcesRow()


class TolerationRow(_Part, frozen=True):
    """A toleration, for `toleration_seconds` or without limit."""

    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str = ""
    toleration_seconds: float | None = None


class _Field(_Part, frozen=True):
    """A required value of a node's field."""

    key: str = ""
    values: tuple[str, ...] = ()


class _Term(_Part, frozen=True):
    match_fields: tuple[_Field, ...] = ()


class _Required(_Part, frozen=True):
    node_selector_terms: tuple[_Term, ...] = ()


class _NodeAffinity(_Part, frozen=True):
    required_during_scheduling_ignored_during_execution: _Required = _Required()


class _Affinity(_Part, frozen=True):
    """A pod's node affinity, as far as it names a single node, as in the pods of a DaemonSet."""

    node_affinity: _NodeAffinity | None = None


class SpecRow(_Part, frozen=True):
    """A pod's spec."""

    node_name: str = ""
    containers: tuple[ContainerRow, ...] = ()
    tolerations: tuple[TolerationRow, ...] = ()
    hostname: str = ""
    subdomain: str = ""
    priority: int = 0
    scheduler_name: str = ""
    affinity: _Affinity | None = None


class ConditionRow(_Part, frozen=True):
    """A condition."""

    type: str
    status: str
    last_transition_time: str = ""


class StatusRow(_Part, frozen=True):
    """A pod's status."""

    phase: str = "Pending"
    pod_ip: str = msgspec.field(default="", name="podIP")
    conditions: tuple[ConditionRow, ...] = ()


class PodRow(_Part, frozen=True):
    """A pod. Two rows are equal if they differ in nothing that the simulator uses."""

    metadata: MetaRow
    spec: SpecRow = SpecRow()
    status: StatusRow = StatusRow()

    @property
    def key(self) -> Key:
        """Namespace and name."""
        return self.metadata.namespace, self.metadata.name

    @property
    def name(self) -> str:
        return self.metadata.name

    @property
    def uid(self) -> str:
        return self.metadata.uid

    @property
    def labels(self) -> dict[str, str]:
        """The labels; must not be modified."""
        return self.metadata.labels or {}

    @property
    def node(self) -> str:
        """The node it is bound to, empty if none."""
        return self.spec.node_name

    @property
    def required_node(self) -> str:
        """The only node that the pod may run on, empty if it may run on others."""
        affinity = self.spec.affinity.node_affinity if self.spec.affinity else None
        terms = affinity.required_during_scheduling_ignored_during_execution.node_selector_terms if affinity else ()
        fields = [field for term in terms for field in term.match_fields if field.key == "metadata.name"]
        return fields[0].values[0] if fields and fields[0].values else ""

    @property
    def phase(self) -> str:
        return self.status.phase

    @property
    def terminating(self) -> bool:
        """Whether it is being deleted."""
        return self.metadata.deletion_timestamp != ""

    @property
    def finished(self) -> bool:
        """Whether all its containers have terminated permanently."""
        return self.status.phase in FINISHED

    @property
    def active(self) -> bool:
        """Whether it counts as a replica: neither finished nor terminating."""
        return not self.terminating and not self.finished

    @property
    def ready(self) -> bool:
        """Whether its condition Ready is true."""
        condition = self.condition("Ready")
        return condition is not None and condition.status == "True"

    @property
    def owner(self) -> OwnerRow | None:
        """The controller, if it has one."""
        return next((owner for owner in self.metadata.owner_references if owner.controller), None)

    def condition(self, kind: str) -> ConditionRow | None:
        """The condition of this type, None if there is none."""
        return next((condition for condition in self.status.conditions if condition.type == kind), None)

    def available_in(self, min_ready: int, now: float) -> float | None:
        """Seconds until it has been ready for `min_ready` seconds, 0 if it has; None if it is not ready."""
        condition = self.condition("Ready")
        if condition is None or condition.status != "True":
            return None
        if not min_ready:
            return 0.0
        return max(0.0, parse_time(condition.last_transition_time) + min_ready - now)

    def available(self, min_ready: int, now: float) -> bool:
        """Whether it has been ready for `min_ready` seconds."""
        return self.available_in(min_ready, now) == 0

    def reference(self) -> Object:
        """The object reference for events about this pod."""
        return {
            "apiVersion": "v1",
            "kind": "Pod",
            "namespace": self.metadata.namespace,
            "name": self.metadata.name,
            "uid": self.metadata.uid,
        }


_decoder = msgspec.json.Decoder(PodRow)


def pod_row(raw: bytes) -> PodRow:
    """Decode a pod's JSON."""
    return _decoder.decode(raw)
