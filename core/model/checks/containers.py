"""Finds the files, users and pools that a pod or a Docker host cannot give its applications."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import PurePosixPath

from core.model.base import Path, suggestion
from core.model.contradiction import Contradiction
from core.model.schema.container import Application, TemporaryVolume
from core.model.schema.container_settings import SHARED_MEMORY, account_ids
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod


def container_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find them all."""
    for path, component, application in declaration.applications():
        yield from _check_shared_memory(application, path)
        yield from (_check_user if isinstance(component, KubernetesPod) else _check_secret_files)(application, path)
    for index, pod in enumerate(declaration.components):
        if isinstance(pod, KubernetesPod) and pod.pool:
            yield from _check_pool(declaration, pod, ("components", index, "pool"))


def _check_shared_memory(application: Application, path: Path) -> Iterator[Contradiction]:
    if application.shared_memory and PurePosixPath(SHARED_MEMORY) in map(PurePosixPath, application.volumes):
        yield Contradiction((*path, "shared_memory"), f"a size, and a volume at {SHARED_MEMORY}", "one of the two")


def _check_user(application: Application, path: Path) -> Iterator[Contradiction]:
    if application.user and None in account_ids(application.user):
        allowed = "numbers, such as 33:33: Kubernetes does not look up names; `id NAME` in the image shows them"
        yield Contradiction((*path, "user"), f'"{application.user}"', allowed)


def _check_secret_files(application: Application, path: Path) -> Iterator[Contradiction]:
    lasting = [place for place, volume in application.volumes.items() if not isinstance(volume, TemporaryVolume)]
    for file in application.secret_files:
        if place := next(filter(PurePosixPath(file).is_relative_to, lasting), None):
            allowed = "a path outside the volumes: Docker would write the secret into it, and backups would have it"
            yield Contradiction((*path, "files", file), f"a secret in the volume at {place}", allowed)


def _check_pool(declaration: Declaration, pod: KubernetesPod, path: Path) -> Iterator[Contradiction]:
    if declaration.provider.HAS_CLUSTER:
        allowed = f"no pool: the provider {declaration.provider.kind} has none"
        yield Contradiction(path, f'"{pod.pool}"', allowed, (("provider", "kind"),))
    for cluster in (cluster for cluster in declaration.clusters() if cluster.name == pod.cluster):
        counts = {pool.name: pool.count for pool in cluster.pools}
        about = (("components", declaration.components.index(cluster), "pools"),)
        if pod.pool not in counts:
            names = f"{', '.join(counts) or 'it has none'}{suggestion(str(pod.pool), counts)}"
            yield Contradiction(path, f'"{pod.pool}"', f"one of the pools of {cluster.name}: {names}", about)
        elif not counts[pod.pool]:
            yield Contradiction(path, f'"{pod.pool}", whose count is 0', "a pool with a machine for the pod", about)
