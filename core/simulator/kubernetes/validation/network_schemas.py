"""The schemas of Services, endpoints, ingresses and network policies.

Source: k8s.io/api.
"""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.validation.pod_schemas import AnyObject, IntOrString, Metadata, Schema, StringMap
from core.simulator.kubernetes.validation.workload_schemas import LabelSelector


class ServicePort(Schema):
    """A Service's port."""

    port: int
    name: str = ""
    protocol: str = "TCP"
    target_port: IntOrString = 0
    node_port: int = 0


class ServiceSpec(Schema):
    """A Service's spec."""

    type: str = "ClusterIP"
    selector: StringMap | None = None
    ports: list[ServicePort] | None = None
    cluster_i_p: str = msgspec.field(default="", name="clusterIP")
    cluster_i_ps: list[str] = msgspec.field(default_factory=list, name="clusterIPs")
    external_i_ps: list[str] = msgspec.field(default_factory=list, name="externalIPs")
    external_name: str = ""


class Balancer(Schema):
    """A load balancer's addresses."""

    ingress: list[AnyObject] | None = None


class BalancedStatus(Schema):
    """The status of a Service or an Ingress."""

    load_balancer: Balancer | None = None


class ServiceSchema(Schema):
    """A Service."""

    metadata: Metadata
    spec: ServiceSpec
    status: BalancedStatus | None = None


class Subset(Schema):
    """Endpoints with the same ports."""

    addresses: list[AnyObject] | None = None
    ports: list[AnyObject] | None = None


class Endpoints(Schema):
    """A Service's endpoints in the old format."""

    metadata: Metadata
    subsets: list[Subset] | None = None


class Endpoint(Schema):
    """An endpoint of a Service."""

    addresses: list[str]
    conditions: dict[str, bool] | None = None


class SlicePort(Schema):
    """A port of endpoints."""

    port: int | None = None
    name: str = ""
    protocol: str = "TCP"


class EndpointSlice(Schema):
    """A Service's endpoints."""

    metadata: Metadata
    address_type: str
    endpoints: list[Endpoint] | None = None
    ports: list[SlicePort] | None = None


class PolicySpec(Schema):
    """A NetworkPolicy's spec."""

    pod_selector: LabelSelector | None = None
    policy_types: list[str] | None = None
    egress: list[AnyObject] | None = None
    ingress: list[AnyObject] | None = None


class Policy(Schema):
    """A NetworkPolicy."""

    metadata: Metadata
    spec: PolicySpec | None = None


class IngressSpec(Schema):
    """An Ingress's spec."""

    ingress_class_name: str = ""
    rules: list[AnyObject] | None = None
    tls: list[AnyObject] | None = None


class Ingress(Schema):
    """An Ingress."""

    metadata: Metadata
    spec: IngressSpec | None = None
    status: BalancedStatus | None = None
