"""Follows owner references: Kubernetes deletes an object with its owners (kubernetes.io: "Garbage Collection")."""

from __future__ import annotations

from core.kube.client.api import Cluster, Object
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef


class OwnerResolver:
    """Resolves owner references in a cluster, reading each owner only once."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._cache: dict[ObjectRef, Object | None] = {}

    async def ancestors(self, live: Object) -> dict[ObjectRef, Object]:
        """The owners of an object that still exist, their owners, and so on."""
        owners: dict[ObjectRef, Object] = {}
        dependents = [live]
        while dependents:
            metadata = dependents.pop()["metadata"]
            for reference in metadata.get("ownerReferences") or ():
                name = ObjectRef(
                    reference["apiVersion"], reference["kind"], metadata.get("namespace", ""), reference["name"]
                )
                owner = await self._read(name)
                if owner and owner["metadata"]["uid"] == reference["uid"] and name not in owners:
                    owners[name] = owner
                    dependents.append(owner)
        return owners

    async def _read(self, name: ObjectRef) -> Object | None:
        if name not in self._cache:
            self._cache[name] = (await find_live(self._cluster, [name])).get(name)
        return self._cache[name]
