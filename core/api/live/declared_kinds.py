"""Classifies kinds: declared by users, derived by controllers, or records of events."""

from __future__ import annotations

from core.api.objects import Kind

_RECORDS = frozenset(
    {
        "events",
        "events.events.k8s.io",
        "componentstatuses",
        # The same as the endpoint slices of a service.
        "endpoints",
        "leases.coordination.k8s.io",
        "pods.metrics.k8s.io",
        "nodes.metrics.k8s.io",
    }
)
"""Kinds that measure and record."""

_ORDER = (
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "cronjobs.batch",
    "services",
    "ingresses.networking.k8s.io",
    "jobs.batch",
    "pods",
    "configmaps",
    "secrets",
    "persistentvolumeclaims",
    "nodes",
    "namespaces",
)
"""The common kinds, the most wanted first."""

_LAST = ("replicasets.apps", "controllerrevisions.apps", "endpointslices.discovery.k8s.io")
"""Kinds whose objects follow from others, after all the rest."""


def is_record(kind: Kind) -> bool:
    """Whether the objects of this kind only record or measure others."""
    return kind.id in _RECORDS


def importance(kind: Kind) -> int:
    """The place of a kind in a list of all kinds."""
    if kind.id in _LAST:
        return len(_ORDER) + 1
    return _ORDER.index(kind.id) if kind.id in _ORDER else len(_ORDER)
