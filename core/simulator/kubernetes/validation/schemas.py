"""The schemas of all kinds: rejects objects with fields of the wrong type before anything else reads them."""

from __future__ import annotations

from typing import Any

import msgspec

from core.simulator.kubernetes.errors import bad_request
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.validation.access_schemas import Binding, Role, SigningRequest
from core.simulator.kubernetes.validation.cluster_schemas import (
    ConfigMap,
    Custom,
    DefinitionSchema,
    EventSchema,
    HooksSchema,
    Namespace,
    Node,
    Plain,
    Secret,
    StorageSchema,
)
from core.simulator.kubernetes.validation.network_schemas import (
    Endpoints,
    EndpointSlice,
    Ingress,
    Policy,
    ServiceSchema,
)
from core.simulator.kubernetes.validation.pod_schemas import Pod, Schema
from core.simulator.kubernetes.validation.workload_schemas import Budget, CronJob, Job, Replication, Workload

_SCHEMAS: dict[str, type[Schema]] = {
    "certificatesigningrequests.certificates.k8s.io": SigningRequest,
    "clusterrolebindings.rbac.authorization.k8s.io": Binding,
    "clusterroles.rbac.authorization.k8s.io": Role,
    "configmaps": ConfigMap,
    "cronjobs.batch": CronJob,
    "customresourcedefinitions.apiextensions.k8s.io": DefinitionSchema,
    "daemonsets.apps": Workload,
    "deployments.apps": Workload,
    "endpoints": Endpoints,
    "endpointslices.discovery.k8s.io": EndpointSlice,
    "events": EventSchema,
    "ingresses.networking.k8s.io": Ingress,
    "jobs.batch": Job,
    "mutatingwebhookconfigurations.admissionregistration.k8s.io": HooksSchema,
    "namespaces": Namespace,
    "networkpolicies.networking.k8s.io": Policy,
    "nodes": Node,
    "persistentvolumeclaims": StorageSchema,
    "persistentvolumes": StorageSchema,
    "poddisruptionbudgets.policy": Budget,
    "pods": Pod,
    "replicasets.apps": Workload,
    "replicationcontrollers": Replication,
    "rolebindings.rbac.authorization.k8s.io": Binding,
    "roles.rbac.authorization.k8s.io": Role,
    "secrets": Secret,
    "services": ServiceSchema,
    "statefulsets.apps": Workload,
    "validatingwebhookconfigurations.admissionregistration.k8s.io": HooksSchema,
}


def check_schema(kind: Kind, obj: Any) -> dict[str, Any]:
    """Remove nulls from an object and check the schema of its kind.

    Raises:
        ApiError: 400, a field has the wrong type.
    """
    cleaned: dict[str, Any] = without_nulls(obj)
    try:
        msgspec.convert(cleaned, Custom if kind.custom else _SCHEMAS.get(kind.resource, Plain))
    except msgspec.ValidationError as error:
        text = f'{kind.name} in version "{kind.version}" cannot be handled as a {kind.name}: {error}'
        raise bad_request(text) from None
    return cleaned


def without_nulls(value: Any) -> Any:
    """Remove nulls from a value, as the API does before it stores objects."""
    if isinstance(value, dict):
        return {key: without_nulls(child) for key, child in value.items() if child is not None}
    return [without_nulls(child) for child in value if child is not None] if isinstance(value, list) else value
