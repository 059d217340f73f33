"""Converts objects to a Table, the format that `kubectl get` requests.

Source: meta.k8s.io/v1 Table.
"""

from __future__ import annotations

from collections.abc import Iterable

from core.simulator.kubernetes.kinds import Column, Kind
from core.simulator.kubernetes.tables import cluster, network, pod, storage, workloads
from core.simulator.kubernetes.tables.column import AGE, CREATED, NAME, TableColumn, at, since
from core.simulator.kubernetes.unstructured import Object

_COLUMNS: dict[str, tuple[TableColumn, ...]] = {
    "apiservices.apiregistration.k8s.io": cluster.API_SERVICE,
    "certificatesigningrequests.certificates.k8s.io": cluster.SIGNING_REQUEST,
    "clusterrolebindings.rbac.authorization.k8s.io": cluster.BINDING,
    "clusterroles.rbac.authorization.k8s.io": cluster.ROLE,
    "configmaps": storage.CONFIG_MAP,
    "controllerrevisions.apps": workloads.CONTROLLER_REVISION,
    "cronjobs.batch": workloads.CRON_JOB,
    "customresourcedefinitions.apiextensions.k8s.io": cluster.DEFINITION,
    "daemonsets.apps": workloads.DAEMON_SET,
    "deployments.apps": workloads.DEPLOYMENT,
    "endpoints": network.ENDPOINTS,
    "endpointslices.discovery.k8s.io": network.ENDPOINT_SLICE,
    "events": cluster.EVENT,
    "horizontalpodautoscalers.autoscaling": workloads.AUTOSCALER,
    "ingressclasses.networking.k8s.io": network.INGRESS_CLASS,
    "ingresses.networking.k8s.io": network.INGRESS,
    "jobs.batch": workloads.JOB,
    "leases.coordination.k8s.io": cluster.LEASE,
    "limitranges": (NAME, CREATED),
    "mutatingwebhookconfigurations.admissionregistration.k8s.io": cluster.WEBHOOKS,
    "namespaces": cluster.NAMESPACE,
    "networkpolicies.networking.k8s.io": network.NETWORK_POLICY,
    "nodes": cluster.NODE,
    "persistentvolumeclaims": storage.CLAIM,
    "persistentvolumes": storage.VOLUME,
    "poddisruptionbudgets.policy": cluster.BUDGET,
    "pods": pod.POD,
    "priorityclasses.scheduling.k8s.io": cluster.PRIORITY_CLASS,
    "replicasets.apps": workloads.REPLICA_SET,
    "replicationcontrollers": workloads.REPLICATION_CONTROLLER,
    "rolebindings.rbac.authorization.k8s.io": cluster.BINDING,
    "roles.rbac.authorization.k8s.io": cluster.ROLE,
    "runtimeclasses.node.k8s.io": cluster.RUNTIME_CLASS,
    "secrets": storage.SECRET,
    "serviceaccounts": storage.SERVICE_ACCOUNT,
    "services": network.SERVICE,
    "statefulsets.apps": workloads.STATEFUL_SET,
    "storageclasses.storage.k8s.io": storage.STORAGE_CLASS,
    "validatingwebhookconfigurations.admissionregistration.k8s.io": cluster.WEBHOOKS,
}


def table(kind: Kind, objects: Iterable[Object], meta: Object, *, include: str = "Metadata") -> Object:
    """The Table of some objects of a kind; `include` is the part in each row: "None", "Metadata" or "Object"."""
    columns = columns_of(kind)
    definitions = [
        {
            "name": column.name,
            "type": column.type,
            "format": "name" if column is NAME else "",
            "description": column.name,
        }
        | {"priority": column.priority}
        for column in columns
    ]
    rows = [{"cells": [column.of(obj) for column in columns]} | _included_object(obj, include) for obj in objects]
    envelope = {"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": meta}
    return envelope | {"columnDefinitions": definitions, "rows": rows}


def partial(obj: Object) -> Object:
    """An object reduced to its metadata."""
    return {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": obj["metadata"]}


def columns_of(kind: Kind) -> tuple[TableColumn, ...]:
    """The columns of a kind: built-in ones, or those of a custom resource."""
    built_in = _COLUMNS.get(kind.resource)
    return built_in or (NAME, *(map(_custom, kind.columns) if kind.columns else (AGE,)))


def _custom(column: Column) -> TableColumn:
    find = at(column.path.strip("."), None)

    def of(obj: Object) -> object:
        cell = find(obj)
        return since(cell) if column.type == "date" and cell else cell

    return TableColumn(column.name, of, column.type, column.priority)


def _included_object(obj: Object, include: str) -> Object:
    return {} if include == "None" else {"object": obj if include == "Object" else partial(obj)}
