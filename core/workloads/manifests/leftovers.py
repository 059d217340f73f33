"""Prunes raw objects that their component no longer declares: each is transferred, kept or deleted."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from core.engine.step import Change, Loss, Report
from core.kube.client.api import Object
from core.kube.rows import DIGEST
from core.workloads.gitops import applier_of
from core.workloads.manifests.commands import offer, to_release
from core.workloads.manifests.foreign_objects import CASCADING_KINDS, reasons_to_keep
from core.workloads.manifests.handover import DeclaredOwners
from core.workloads.manifests.in_use import USED_KINDS, find_users, wait_for_rollouts
from core.workloads.manifests.live import RemovalCheck, remove, wait_for_deletions
from core.workloads.manifests.losses import STORAGE_KINDS, custom_dependents, deletion_losses, pruning_advice
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.tenant import ENVIRONMENT, ID, MANAGED_BY, MANIFEST

_DELETED_LAST = ("PersistentVolume", "PersistentVolumeClaim")
"""Kinds whose deletion waits for their users (kubernetes.io: "Storage Object in Use Protection"), the last first."""

_UNMARKED = {
    "metadata": {"labels": dict.fromkeys((ID, MANAGED_BY, MANIFEST, ENVIRONMENT)), "annotations": {DIGEST: None}}
}


class Leftovers:
    """Live objects that their manifest no longer declares, in the order of their creation.

    `is_uninstalled` recognises the objects that go with Helm releases in the same step. A ConfigMap or Secret that pods
    still use stays in its inventory, and loses its digest as a sign that a deployment has reported it.
    """

    def __init__(
        self,
        context: WorkloadContext,
        declared_owners: DeclaredOwners,
        live: Mapping[ObjectRef, Object],
        is_uninstalled: RemovalCheck = lambda name, live: False,
    ) -> None:
        self._is_uninstalled = is_uninstalled
        self._context = context
        self._declared_owners = declared_owners
        self._live = live
        self._transfers = {
            name: new_owner
            for name, live_object in live.items()
            if (new_owner := declared_owners.of(name, live_object))
        }
        others = {name: live_object for name, live_object in live.items() if name not in self._transfers}
        self._appliers = {name: applier for name in others if (applier := applier_of(name, live[name]))}
        self._undeclared = {name: live_object for name, live_object in others.items() if name not in self._appliers}

    async def changes(self, *, with_others: bool = False) -> list[Change]:
        """The deletions, and the transfers to pods; a manifest reports the objects that it adopts itself.

        An object that is in use counts as a change until it has been reported. It also counts when there are other
        changes (`with_others`), because they may replace its pods.
        """
        changes = [
            Change("update", f"{name}, which now belongs to {new_owner.component}")
            for name, new_owner in self._transfers.items()
            if not new_owner.is_manifest
        ]
        changes += [Change("update", f"{name}, which now belongs to {owner}") for name, owner in self._appliers.items()]
        in_use = await self.in_use()
        changes += [Change("delete", str(name)) for name in await self._deleted() if name not in in_use]
        due = (name for name in in_use if changes or with_others or _has_digest(self._live[name]))
        return [*changes, *(Change("delete", f"{name}, once no pod uses it") for name in due)]

    async def advice(self) -> list[str]:
        pruned = await pruning_advice(self._context, self._undeclared)
        return [*(await self._reasons_to_keep()).values(), *pruned]

    async def losses(self) -> list[Loss]:
        deleted = await self._deleted()
        reasons = {name: await self._reason(name) for name in deleted if name.kind in STORAGE_KINDS}
        return await deletion_losses(self._context, deleted, lambda name: reasons.get(name, ""))

    async def in_use(self) -> dict[ObjectRef, list[Object]]:
        """The ConfigMaps and Secrets that stay for now, each with its pods."""
        names = [name for name in self._undeclared if name.built_in in USED_KINDS]
        users = await find_users(await self._context.cluster(), names, self._is_being_removed)
        return {
            name: pods
            for name, pods in users.items()
            if not await self._declared_owners.is_name_needed(name, self._live[name])
        }

    async def prune(self, report: Report) -> Collection[ObjectRef]:
        """Transfer and delete the leftovers, waiting for the rollouts that free them; returns those still in use."""
        await self.prune_users(report)
        await wait_for_rollouts(await self._context.cluster(), await self.in_use(), self._is_being_removed, report)
        return await self.prune_rest(report)

    async def prune_users(self, report: Report) -> None:
        """Transfer objects, and delete those whose deletion waits for no others."""
        cluster = await self._context.cluster()
        for name, new_owner in self._transfers.items():
            await self._declared_owners.hand_over(cluster, name, self._live[name], new_owner)
            report(f"{name} now belongs to {new_owner.component}")
        for name, applier in self._appliers.items():
            await cluster.patch(await cluster.path_of(name.stub()), _UNMARKED, uid=self._live[name]["metadata"]["uid"])
            report(f"{name} now belongs to {applier}")
        later = (*CASCADING_KINDS, *_DELETED_LAST, *USED_KINDS)
        users = [name for name in self._undeclared if name.built_in not in later]
        # Their finalizers need their operators, which may be among the rest, whatever the order of the components.
        custom = [name for name in users if not name.built_in]
        dependents = await custom_dependents(self._context, custom)
        await remove(cluster, self._is_being_removed, custom, report)
        await wait_for_deletions(cluster, dependents)
        await remove(cluster, self._is_being_removed, [name for name in users if name.built_in], report)

    async def prune_rest(self, report: Report) -> Collection[ObjectRef]:
        """Delete the objects that pods depend on, then each namespace or definition with no foreign objects left.

        Returns the ConfigMaps and Secrets that are still in use.
        """
        cluster = await self._context.cluster()
        in_use = await self._prune_unused(report)
        storage = [name for kind in _DELETED_LAST for name in self._undeclared if name.built_in == kind]
        await remove(cluster, self._is_being_removed, storage, report)
        kept = await self._reasons_to_keep()
        for reason in kept.values():
            report(reason, "warning")
        containers = [name for name in self._undeclared if name.built_in in CASCADING_KINDS and name not in kept]
        await remove(cluster, self._is_being_removed, containers, report)
        return in_use

    async def _prune_unused(self, report: Report) -> Collection[ObjectRef]:
        cluster, in_use = await self._context.cluster(), await self.in_use()
        unused = [name for name in self._undeclared if name.built_in in USED_KINDS and name not in in_use]
        await remove(cluster, self._is_being_removed, unused, report)
        for name, (pod, *others) in in_use.items():
            patch = {"metadata": {"annotations": {DIGEST: None}}}
            await cluster.patch(await cluster.path_of(name.stub()), patch, uid=self._live[name]["metadata"]["uid"])
            users = f"pod {pod['metadata']['name']}" + (f" and {len(others)} more" if others else "")
            report(f"{name} is kept for {users}; a later deployment deletes it", "warning")
        return in_use

    async def _reason(self, name: ObjectRef) -> str:
        """Why an object with data is deleted."""
        if release := await self._declared_owners.release_of(name, self._live[name]):
            command = to_release(self._context, {name: self._live[name]}, release)
            return f"it leaves its manifest{offer(str(release), command)}"
        if others := self._declared_owners.namespaces_of(name):
            return f"the document has it only in namespace {', '.join(others)}, and data does not move there"
        return "it is no longer in the document"

    async def _reasons_to_keep(self) -> dict[ObjectRef, str]:
        return await reasons_to_keep(await self._context.cluster(), self._undeclared, self._is_being_removed)

    async def _deleted(self) -> dict[ObjectRef, Object]:
        kept = await self._reasons_to_keep()
        return {name: live_object for name, live_object in self._undeclared.items() if name not in kept}

    def _is_being_removed(self, name: ObjectRef, live: Object) -> bool:
        """Whether a manifest created an object that is now undeclared; operators copy labels to their objects."""
        applied = name in self._undeclared or _has_digest(live)
        return self._is_uninstalled(name, live) or (
            applied
            and self._context.tenant.owns_by_manifest(labels_of(live))
            and not self._declared_owners.of(name, live)
            and not applier_of(name, live)
        )


def _has_digest(live: Object) -> bool:
    return DIGEST in live["metadata"].get("annotations", {})
