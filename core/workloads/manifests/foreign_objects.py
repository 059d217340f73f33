"""Protects foreign objects: a namespace or custom resource definition is kept if others have objects in it."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.kube import paths
from core.kube.access import Cluster, Object
from core.kube.kinds import CRON_JOB, DAEMON_SET, DEPLOYMENT, JOB, POD, SERVICE, STATEFUL_SET
from core.kube.rows import AnyRow
from core.workloads.manifests.live import find_live
from core.workloads.manifests.objects import Name
from core.workloads.place import Place

_CHECKED_KINDS = (DEPLOYMENT, STATEFUL_SET, DAEMON_SET, CRON_JOB, JOB, POD, SERVICE)
"""Kinds of objects that users create; service accounts, certificates and leases appear in a namespace automatically."""


async def split_removable(
    cluster: Cluster, place: Place, names: Sequence[Name]
) -> tuple[list[Name], dict[Name, list[str]]]:
    """Split names into those that can be removed, and those that must stay, with the foreign objects in each."""
    containers = [name for name in names if name.kind in ("Namespace", "CustomResourceDefinition")]
    live = await find_live(cluster, containers)
    lists = await asyncio.gather(*(_foreign_objects(cluster, place, thing) for thing in live.values()))
    kept = {name: objects for name, objects in zip(live, lists, strict=True) if objects}
    return [name for name in names if name not in kept], kept


async def _foreign_objects(cluster: Cluster, place: Place, thing: Object) -> list[str]:
    if thing["kind"] == "Namespace":
        namespace = thing["metadata"]["name"]
        places = [(kind.kind, paths.collection(kind.version, kind.resource, namespace)) for kind in _CHECKED_KINDS]
    else:
        spec = thing["spec"]
        served = [one["name"] for one in spec["versions"] if one["served"]]
        kind, plural = spec["names"]["kind"], spec["names"]["plural"]
        places = [(kind, paths.collection(f"{spec['group']}/{version}", plural)) for version in served[:1]]
    lists = await asyncio.gather(*(cluster.list(path, AnyRow) for _, path in places))
    return [
        f"{kind} {row.metadata.name}"
        for (kind, _), rows in zip(places, lists, strict=True)
        for row in rows
        if _is_foreign(row, place)
    ]


def _is_foreign(row: AnyRow, place: Place) -> bool:
    """Whether others created an object; objects of controllers are skipped, because their owner is checked."""
    return not place.owns(row.metadata.labels) and not row.metadata.owner_references
