"""Finds, waits for and removes raw objects in a cluster."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable

from core.engine.step import Report
from core.kube.client.api import Cluster, Object
from core.kube.client.waiting import wait_until_deleted
from core.support.backoff import Backoff
from core.support.errors import Refusal, Transient
from core.workloads.manifests.objects import DesiredObject
from core.workloads.object_reference import ObjectRef

_DELETION_TIMEOUT = 120.0

RemovalCheck = Callable[[ObjectRef, Object], bool]
"""Whether a live object is ours, and the run removes it."""


async def find_live(cluster: Cluster, names: Iterable[ObjectRef]) -> dict[ObjectRef, Object]:
    """The live objects among these names."""
    references = list(names)
    live_objects = await asyncio.gather(*(_get(cluster, name) for name in references))
    return {
        name: live_object for name, live_object in zip(references, live_objects, strict=True) if live_object is not None
    }


async def is_served(cluster: Cluster, name: ObjectRef) -> bool:
    """Whether the API server serves the object's kind."""
    try:
        await cluster.path_of(name.stub())
    except Refusal:
        return False
    return True


async def wait_until_served(cluster: Cluster, definition: DesiredObject) -> None:
    """Wait until objects of a custom resource definition can be created; it has no time limit, so use a timeout."""
    spec = definition.body["spec"]
    names = [
        ObjectRef(f"{spec['group']}/{version['name']}", spec["names"]["kind"], "default", "any")
        for version in spec["versions"]
        if version.get("served")
    ]
    backoff = Backoff()
    while not all(
        [_is_established(await _get(cluster, definition.name)), *[await is_served(cluster, name) for name in names]]
    ):
        await backoff.wait()


async def remove(cluster: Cluster, is_being_removed: RemovalCheck, names: Iterable[ObjectRef], report: Report) -> None:
    """Remove those objects that are ours in reverse order of creation; foreign objects with the same names are kept.

    Raises:
        Transient: an object still exists after 120 seconds.
    """
    for name in reversed(list(names)):
        live = await _get(cluster, name)
        if live is not None and is_being_removed(name, live):
            await _delete(cluster, name, live["metadata"]["uid"])
            report(f"{name} removed, because it is no longer declared")


async def _delete(cluster: Cluster, name: ObjectRef, uid: str) -> None:
    await cluster.delete(await cluster.path_of(name.stub()), uid=uid)
    await _wait_until_gone(cluster, name, uid)


async def wait_for_deletions(cluster: Cluster, names: Iterable[ObjectRef]) -> None:
    """Wait for those of these objects that are being deleted."""
    for name, live in (await find_live(cluster, names)).items():
        if live["metadata"].get("deletionTimestamp"):
            await _wait_until_gone(cluster, name, live["metadata"]["uid"])


async def _wait_until_gone(cluster: Cluster, name: ObjectRef, uid: str) -> None:
    """Wait for the end of a deletion. Raises `Transient` after 120 seconds."""
    path = await cluster.path_of(name.stub())
    try:
        async with asyncio.timeout(_DELETION_TIMEOUT):
            await wait_until_deleted(cluster, path.rsplit("/", 1)[0], name.name, uid)
    except TimeoutError:
        raise Transient(f"{name} still exists; a finalizer may be blocking its deletion", where=cluster.name) from None


async def _get(cluster: Cluster, name: ObjectRef) -> Object | None:
    """The live object, or None, also if the server does not know its kind."""
    if not await is_served(cluster, name):
        return None
    return await cluster.get(await cluster.path_of(name.stub()))


def _is_established(definition: Object | None) -> bool:
    """A new definition has `conditions: null` until its controllers have seen it.

    The field has no `omitempty` (k8s.io/apiextensions-apiserver, pkg/apis/apiextensions/v1/types.go).
    """
    conditions = (definition or {}).get("status", {}).get("conditions") or ()
    return any(condition["type"] == "Established" and condition["status"] == "True" for condition in conditions)
