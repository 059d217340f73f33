"""The pods of a cluster that may have data in anonymous volumes, as rows with their mounts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows.common import Owner, Part
from core.model.host_data import plain_path
from core.model.images.coverage import enclosing
from core.workloads.pods.image_volumes import COVERED
from core.workloads.pods.jobs.manifests import JOB_OF
from core.workloads.pods.rendering import volume_name
from core.workloads.tenant import ID, MANIFEST, Tenant


class _Annotations(Part, frozen=True):
    covered: str = msgspec.field(default="", name=COVERED)


class _Metadata(Part, frozen=True):
    name: str
    namespace: str
    uid: str = ""
    labels: dict[str, str] = {}  # noqa: RUF012
    annotations: _Annotations = _Annotations()
    owner_references: tuple[Owner, ...] = ()


class _Mount(Part, frozen=True):
    name: str
    mount_path: str
    read_only: bool = False


class ReplicaContainer(Part, frozen=True):
    name: str
    image: str = ""
    volume_mounts: tuple[_Mount, ...] = ()


class _Volume(Part, frozen=True):
    name: str
    persistent_volume_claim: dict[str, Any] | None = None
    host_path: dict[str, Any] | None = None
    empty_dir: dict[str, Any] | None = None


class _Spec(Part, frozen=True):
    node_name: str = ""
    restart_policy: str = "Always"
    containers: tuple[ReplicaContainer, ...] = ()
    volumes: tuple[_Volume, ...] = ()


class _ContainerStatus(Part, frozen=True):
    name: str
    container_id: str = msgspec.field(default="", name="containerID")


class _Status(Part, frozen=True):
    phase: str = ""
    container_statuses: tuple[_ContainerStatus, ...] = ()


class Replica(Part, frozen=True):
    """A pod in the cluster."""

    metadata: _Metadata
    spec: _Spec = _Spec()
    status: _Status = _Status()

    def pod_of(self, tenant: Tenant) -> str:
        """The name of the KubernetesPod that it is a replica of, or ""."""
        labels = self.metadata.labels
        is_ours = self.metadata.namespace == tenant.namespace and tenant.owns(labels)
        return labels.get(ID, "") if is_ours and not labels.keys() & {MANIFEST, JOB_OF} else ""

    @property
    def workload(self) -> str:
        """The name of its Deployment or other controller, or else its own, after its namespace."""
        metadata = self.metadata
        name = next((owner.name for owner in metadata.owner_references if owner.controller), metadata.name)
        return f"{metadata.namespace}/{name.removesuffix('-' + metadata.labels.get('pod-template-hash', '-'))}"

    def container_id(self, container: ReplicaContainer) -> str:
        """The runtime's id of a container that runs or ran last; "" if there is none."""
        ids = (status.container_id for status in self.status.container_statuses if status.name == container.name)
        return next(ids, "").partition("://")[2]

    def persistent_parent(self, container: ReplicaContainer, path: str) -> str | None:
        """The path of the writable claim or host path that a container has around this one."""
        mount, volume = self._around(container, path)
        is_persistent = volume and (volume.persistent_volume_claim or volume.host_path)
        return mount.mount_path if mount and is_persistent and not mount.read_only else None

    def is_temporary(self, container: ReplicaContainer, path: str) -> bool:
        """Whether the pod was created with a temporary volume at or around a path, mounted or not."""
        own = (volume for volume in self.spec.volumes if volume.name == volume_name(container.name, path))
        return any(volume and volume.empty_dir is not None for volume in (*own, self._around(container, path)[1]))

    def mounts(self, container: ReplicaContainer, path: str) -> bool:
        """Whether a container has a mount at exactly this path."""
        return any(plain_path(mount.mount_path) == path for mount in container.volume_mounts)

    def _around(self, container: ReplicaContainer, path: str) -> tuple[_Mount | None, _Volume | None]:
        mounts = {mount.mount_path: mount for mount in container.volume_mounts}
        mount = mounts.get(enclosing(path, mounts) or "")
        return mount, next((volume for volume in self.spec.volumes if mount and volume.name == mount.name), None)


async def suspect_replicas(api: Cluster, tenant: Tenant) -> Sequence[Replica]:
    """Our replicas whose images were not read, and in a cluster of ours all other lasting pods with claims.

    Those that are being deleted count too: an interrupted move leaves their kubelet stopped.
    """

    def is_suspect(row: Replica) -> bool:
        if row.pod_of(tenant):
            return not row.metadata.annotations.covered
        return row.spec.restart_policy == "Always" and any(each.persistent_volume_claim for each in row.spec.volumes)

    path, labels = (paths.pods(tenant.namespace), tenant.pod_selector) if tenant.is_shared else (paths.pods(), "")
    rows = await api.list(path, Replica, labels=labels)
    return [row for row in rows if row.status.phase not in ("Succeeded", "Failed") and is_suspect(row)]
