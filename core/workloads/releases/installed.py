"""A release as its cluster has it, read from the Secrets in which Helm keeps its revisions."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.decoding import TableRows
from core.kube.helm.manifests import read_manifests
from core.kube.helm.storage import OWNER_SELECTOR, Release, read_release
from core.kube.tables.kinds import SECRET
from core.model.schema.release import HelmRelease
from core.support.errors import Refusal, Transient
from core.workloads.gitops import flux_release_of
from core.workloads.manifests.commands import kubectl_for, without_flux_labels
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import FROM_ANOTHER_HOME
from core.workloads.tenant import MANAGED_BY, Labels, Tenant

KIND = "Helm release"

OWNER = "gondolier.io/owner"
"""Label of the revisions of a declared release; Helm passes it on to those that others make."""

REVISION = "gondolier.io/revision"
"""Label with the number of the last revision that a deployment began."""

DESCRIPTION = "Deployed by Gondolier"
"""How the description of a revision begins; unlike labels, Helm does not pass it on."""

_POLICY = "helm.sh/resource-policy"
_TRANSIENT_KINDS = ("Job", "Pod")
"""Kinds whose objects may be deleted once they have finished."""


def release_ref(release: HelmRelease, tenant: Tenant) -> ObjectRef:
    """The name of a release in the inventory and in messages."""
    return ObjectRef("helm.sh/v1", KIND, release.namespace or tenant.namespace, release.release_name)


def owner_of(tenant: Tenant) -> str:
    """The value of the label `OWNER`."""
    return tenant.environment or "environment"


@dataclass(frozen=True, slots=True)
class Revision:
    """The Secret with a revision."""

    path: str
    uid: str
    labels: Labels

    @property
    def number(self) -> int:
        return int(self.labels["version"])

    @property
    def status(self) -> str:
        return self.labels.get("status", "unknown")

    @property
    def is_unfinished(self) -> bool:
        """Whether Helm is working on it, or was killed; it then refuses to upgrade the release."""
        return self.status.startswith("pending") or self.status == "uninstalling"


@dataclass(frozen=True, slots=True)
class InstalledRelease:
    """An installed release: its newest revision, the `current` one from which Helm would upgrade, and its objects.

    A release that was never deployed (`was_deployed`) is installed again, because an upgrade would skip the hooks of
    its installation.
    """

    name: ObjectRef
    newest: Revision
    current: Release
    objects: dict[ObjectRef, Object]
    was_deployed: bool

    @property
    def lasting(self) -> list[ObjectRef]:
        """The objects that must exist."""
        return [name for name in self.objects if name.built_in not in _TRANSIENT_KINDS]

    def is_owned(self, tenant: Tenant) -> bool:
        return self.newest.labels.get(OWNER) == owner_of(tenant)

    def require_owned(self, context: WorkloadContext, where: str) -> None:
        """Raises `Refusal` if somebody else installed it."""
        if self.is_owned(context.tenant):
            return
        revisions = f"secret -l {OWNER_SELECTOR},name={self.name.name}"
        command = f"-n {self.name.namespace} label --overwrite {revisions} {OWNER}={owner_of(context.tenant)}"
        flux = flux_release_of(self.objects)
        unmarked = without_flux_labels(context, {name: self.objects[name] for name in self.lasting}) if flux else ()
        handover = f"hand it over with `{' && '.join([f'{kubectl_for(context)} {command}', *unmarked])}`"
        other = self.newest.labels.get(OWNER)
        if other is None:
            what = f"{self.name} already exists and was not installed by Gondolier"
            if flux:
                # Flux uninstalls nothing for a suspended one (fluxcd/helm-controller, `reconcileDelete`).
                what, handover = f"{what}, but by {flux}", f"suspend that, delete it, and then {handover}"
            raise Refusal(what, where=where, fix=f"give the release another name, or {handover}")
        environment = other.rpartition(".")[0]
        is_namesake = environment == context.declaration.environment
        fix = (
            f"{FROM_ANOTHER_HOME}; without such a file, {handover}" if is_namesake else "give the release another name"
        )
        raise Refusal(
            f"{self.name} belongs to environment {environment or 'that has this cluster'}", where=where, fix=fix
        )


async def find_installed(cluster: Cluster, name: ObjectRef) -> InstalledRelease | None:
    """A release, None if there is none or only the history of one that was uninstalled."""
    revisions = await find_revisions(cluster, name)
    if not revisions or revisions[0].status == "uninstalled":
        return None
    # Source: helm/helm, pkg/action/upgrade.go, `prepareUpgrade`.
    base = next((revision for revision in revisions if revision.status == "deployed"), revisions[0])
    was_deployed = any(revision.status in ("deployed", "superseded") for revision in revisions)
    return InstalledRelease(name, revisions[0], *await read_revision(cluster, name, base), was_deployed)


async def read_revision(
    cluster: Cluster, name: ObjectRef, revision: Revision
) -> tuple[Release, dict[ObjectRef, Object]]:
    """A revision with its objects. Raises `Transient` if it was deleted in the meantime."""
    release = await read_release(cluster, SECRET, revision.path)
    if release is None:
        raise Transient(f"{name} is being changed by somebody else", where=cluster.name)
    return release, by_name(await asyncio.to_thread(read_manifests, release.manifest, name.namespace))


async def find_revisions(cluster: Cluster, name: ObjectRef) -> Sequence[Revision]:
    """The revisions of a release, newest first."""
    collection = paths.collection("v1", "secrets", name.namespace)
    revisions = [
        Revision(f"{collection}/{row.metadata.name}", row.metadata.uid, row.metadata.labels)
        async for rows, _ in cluster.pages(collection, TableRows(), f"{OWNER_SELECTOR},name={name.name}")
        for row in rows
        if row.metadata.labels.get("version", "").isdecimal()
    ]
    return sorted(revisions, key=lambda revision: -revision.number)


def by_name(objects: Iterable[Object]) -> dict[ObjectRef, Object]:
    """A chart's objects by their names; Helm itself reports those that have none."""
    named = (manifest for manifest in objects if manifest.get("apiVersion") and manifest["metadata"].get("name"))
    return {reference_to(manifest): manifest for manifest in named}


def policy_of(manifest: Object) -> str:
    """An object's Helm resource policy, as written. An upgrade and a removal interpret it differently."""
    return str((manifest["metadata"].get("annotations") or {}).get(_POLICY))


def marks_of(release: ObjectRef) -> Object:
    """The metadata by which a release adopts an object (helm/helm, pkg/action/validate.go, `checkOwnership`)."""
    names = {"meta.helm.sh/release-name": release.name, "meta.helm.sh/release-namespace": release.namespace}
    return {"labels": {MANAGED_BY: "Helm"}, "annotations": names}


def is_marked(live: Object, release: ObjectRef) -> bool:
    """Whether a release owns an object."""
    return all(
        marks.items() <= (live["metadata"].get(field) or {}).items() for field, marks in marks_of(release).items()
    )
