"""The removal of a release that is no longer declared, and the objects that Helm then deletes and keeps."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from core.engine.step import Change, Loss, Report
from core.kube.client.api import Cluster, Object
from core.kube.helm.program import cluster_flags
from core.kube.helm.storage import Release
from core.support.deadlines import moved
from core.support.errors import Trouble
from core.workloads.gitops import applier_of, flux_release_of
from core.workloads.manifests.handover import DeclaredOwners
from core.workloads.manifests.live import find_live, wait_for_deletions
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.releases.helm import helm_lock, is_from_helm, run_helm
from core.workloads.releases.hooks import replacing, running
from core.workloads.releases.installed import (
    OWNER,
    Revision,
    find_revisions,
    is_marked,
    owner_of,
    policy_of,
    read_revision,
)
from core.workloads.releases.losses import REPLACED_HOOK
from core.workloads.releases.passwords import leaving_password, source_of, staying_claims
from core.workloads.releases.records import set_objects
from core.workloads.releases.remedies import SKIP_HOOKS, label_command, log_hint
from core.workloads.releases.rendering import read_hooks

Objects = dict[ObjectRef, Object]

_UNINSTALL_SECONDS = 540.0
"""Longer than Helm's own five minutes for a hook, and shorter than the step's deadline."""

_COMPLETED = "uninstallation completed with"
"""The release is gone in spite of such an error (helm/helm, pkg/action/uninstall.go)."""


@dataclass(frozen=True, slots=True)
class Leaving:
    """A release of ours with its revisions, newest first.

    `manifests` are those of all revisions and hooks. `listed` is what the newest revision must list for the removal, if
    it does not yet. `deleted` are the live objects that Helm deletes, and `hooks` those that it runs.
    """

    name: ObjectRef
    newest: Revision
    history: Sequence[Release]
    manifests: Objects
    listed: Objects | None
    deleted: Objects
    kept: list[ObjectRef]
    hooks: Objects

    @property
    def chart(self) -> str:
        return self.history[0].chart.metadata.name

    def changes(self) -> list[Change]:
        deletions = [Change("delete", str(name)) for name in (self.name, *self.deleted)]
        return [*deletions, *(Change("run", f"hook {name}") for name in self.hooks)]

    def advice(self) -> list[str]:
        return [f"{name} is kept, because its chart says so" for name in self.kept]

    def reason(self, name: ObjectRef) -> str:
        """Why an object is deleted."""
        return REPLACED_HOOK if name in self.hooks else f"{self.name} is no longer in the document"

    async def password_losses(self, context: WorkloadContext, losses: Sequence[Loss]) -> list[Loss]:
        """The losses of generated passwords whose claims stay.

        The only other copy of such a password is in the release's history, which is deleted with it.
        """
        source = source_of(self.history)
        passwords = [part for name, live in self.deleted.items() for part in leaving_password(name, live, None, source)]
        claims = await staying_claims(context, self.manifests, losses) if passwords else []
        return [password.loss(context.name, claims) for password in passwords if claims]

    async def uninstall(self, context: WorkloadContext, locks: Path, report: Report) -> None:
        cluster = await context.cluster()
        async with helm_lock(locks, self.name, report) as lock:
            if self.listed is not None:
                await set_objects(cluster, self.newest, self.listed.values())
            try:
                await self._run_helm(cluster, lock)
            except Trouble as trouble:
                if _COMPLETED not in trouble.what:
                    raise self._explained(context, trouble) from None
                report(str(trouble), "warning")
        await self._wait_for_deletions(cluster)
        report(f"{self.name} uninstalled, because it is no longer declared")
        for text in self.advice():
            report(text, "warning")

    async def _run_helm(self, cluster: Cluster, lock: int) -> None:
        async with cluster_flags(cluster, self.name.namespace) as flags:
            words = ("uninstall", self.name.name, *flags, *(() if self.hooks else ("--no-hooks",)))
            await run_helm(*words, where=str(self.name), timeout=_UNINSTALL_SECONDS, keep_open=[lock])

    def _explained(self, context: WorkloadContext, trouble: Trouble) -> Trouble:
        if not (self.hooks and is_from_helm(trouble)):
            return trouble
        skip = label_command(context, self.name, self.newest, f"{SKIP_HOOKS}=true")
        ways = log_hint(context, self.hooks, trouble), f"after {skip}, the next deployment removes it without its hooks"
        return type(trouble)(
            f"it is still installed, with its objects: {trouble.what}",
            where=trouble.where,
            fix="; ".join(filter(None, ways)),
        )

    async def _wait_for_deletions(self, cluster: Cluster) -> None:
        """Another release may need the same names."""
        moved()
        await wait_for_deletions(cluster, self.deleted)


async def find_leaving(context: WorkloadContext, name: ObjectRef) -> Leaving | None:
    """The release with the details of its removal; None if it does not exist or is somebody else's."""
    cluster = await context.cluster()
    revisions = await find_revisions(cluster, name)
    if (
        not revisions
        or revisions[0].status == "uninstalled"
        or revisions[0].labels.get(OWNER) != owner_of(context.tenant)
    ):
        return None
    history, objects = zip(*[await read_revision(cluster, name, revision) for revision in revisions], strict=True)
    if flux_release_of(objects[0]):
        return None
    manifests = dict({part.key: (part, each[part]) for each in reversed(objects) for part in each}.values())
    all_live = await find_live(cluster, manifests)
    live = _still_its_own(context, name, objects[0], all_live)
    kept = [part for part in live if _is_kept(manifests[part]) or (part not in objects[0] and _is_kept(live[part]))]
    deleted = {part: live_object for part, live_object in live.items() if part not in kept}
    is_listed = deleted.keys() == (objects[0].keys() & all_live.keys()) - {*kept}
    listed = None if is_listed else {part: manifests[part] for part in live if part in deleted or part in objects[0]}
    all_hooks = await read_hooks(history[0])
    hooks = {} if revisions[0].labels.get(SKIP_HOOKS) == "true" else running(all_hooks, "delete")
    deleted |= await find_live(cluster, replacing(hooks))
    return Leaving(name, revisions[0], history, manifests | all_hooks, listed, deleted, kept, hooks)


def _still_its_own(
    context: WorkloadContext, release: ObjectRef, newest: Mapping[ObjectRef, Object], live: Objects
) -> Objects:
    """The live objects that still belong to the release.

    Objects that were handed over, also to Flux or Argo CD, are left out; those that a failed revision has omitted
    from the newest one are included.
    """
    declared_owners = DeclaredOwners(context)
    return {
        name: live_object
        for name, live_object in live.items()
        if not (context.tenant.owns(labels_of(live_object)) and declared_owners.of(name, live_object))
        and not applier_of(name, live_object)
        and (name in newest or is_marked(live_object, release))
    }


def _is_kept(manifest: Object) -> bool:
    """Whether an uninstallation keeps the object (helm/helm, pkg/action/resource_policy.go)."""
    return policy_of(manifest).strip().lower() == "keep"
