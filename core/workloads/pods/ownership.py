"""Checks whether an object belongs to Gondolier by the object's own labels, never by the selector that found it."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping

from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict
from core.kube.rows import AnyRow
from core.support.backoff import Backoff
from core.support.errors import Refusal, Transient
from core.workloads.tenant import ENVIRONMENT, Labels, OwnershipCheck

_MAX_ATTEMPTS = 20
_RENAME = "give the component another name"

FROM_ANOTHER_HOME = "if that is this one in another home, `gondolier abandon` it here and `gondolier import` its export"


def labels_of(live: Object) -> Labels:
    """The labels of an object."""
    labels: Labels = live["metadata"].get("labels") or {}
    return labels


async def apply_owned(cluster: Cluster, manifest: Object, is_ours: OwnershipCheck) -> Object:
    """Create an object, or update one that is ours.

    Raises:
        Refusal: an object of this name exists and is not ours; it is not changed.
        Transient: the object was changed by others during every attempt.
    """
    backoff, path = Backoff(), await cluster.path_of(manifest)
    for _ in range(_MAX_ATTEMPTS):
        live = await cluster.get(path)
        if live is not None and not is_ours(labels_of(live)):
            raise foreign_objects_error({_describe_manifest(manifest): labels_of(live)}, cluster.name)
        try:
            return await cluster.apply(manifest, over=live["metadata"]["resourceVersion"] if live else "")
        except Conflict:
            await backoff.wait()
    raise Transient(f"{_describe_manifest(manifest)} is being changed continuously", where=cluster.name)


async def check_names_free(cluster: Cluster, manifests: Iterable[Object], is_ours: OwnershipCheck) -> None:
    """Raise `Refusal` if an object that is not ours has the kind and name of one of these manifests."""
    desired = list(manifests)
    live_labels = await asyncio.gather(*(_live_labels(cluster, manifest) for manifest in desired))
    foreign = {
        _describe_manifest(manifest): labels
        for manifest, labels in zip(desired, live_labels, strict=True)
        if labels is not None and not is_ours(labels)
    }
    if foreign:
        raise foreign_objects_error(foreign, cluster.name)


async def _live_labels(cluster: Cluster, manifest: Object) -> Labels | None:
    row = await cluster.read(await cluster.path_of(manifest), AnyRow)
    return None if row is None else row.metadata.labels


def foreign_objects_error(objects: Mapping[str, Labels], where: str, fix: str = _RENAME) -> Refusal:
    """The refusal to change objects that belong to others; `objects` maps their descriptions to their labels.

    If an environment owns one of them, the message names it.
    """
    for description, labels in objects.items():
        if environment := environment_of(labels):
            what = f"{description} belongs to environment {environment}"
            return Refusal(what, where=where, fix=f"{fix}; {FROM_ANOTHER_HOME}")
    return Refusal(f"not created by Gondolier: {', '.join(objects)}", where=where, fix=fix)


def environment_of(labels: Labels) -> str:
    """The name of the environment that has an object in a shared cluster, or ""."""
    return labels.get(ENVIRONMENT, "").rpartition(".")[0]


def describe_object(kind: str, name: str, namespace: str | None) -> str:
    """An object's kind, name and namespace, for messages."""
    return f"{kind} {name} in namespace {namespace}" if namespace else f"{kind} {name}"


def _describe_manifest(manifest: Object) -> str:
    metadata = manifest["metadata"]
    return describe_object(manifest["kind"], metadata["name"], metadata.get("namespace"))
