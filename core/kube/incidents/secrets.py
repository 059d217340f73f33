"""Reads the values that an incident report must not contain."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Collection, Sequence

import msgspec

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows import PodRow
from core.support.redact.objects import secret_data

_SEPARATORS = re.compile(r"[/:@-]")


class _Secret(msgspec.Struct, frozen=True):
    data: dict[str, str] | None = None


def public_words(namespace: str, pods: Sequence[PodRow]) -> set[str]:
    """The words in the names and images of pods; a user or a database is often named after its application."""
    names = [namespace, *(pod.metadata.name for pod in pods)]
    names += [container.image for pod in pods for container in pod.spec.containers]
    return {namespace, *(word for name in names for word in _SEPARATORS.split(name))}


async def read_secret_values(cluster: Cluster, namespace: str, public: Collection[str]) -> list[bytes]:
    """The values of a namespace's Secrets.

    Raises:
        Trouble: they cannot be read.
    """
    secrets = await cluster.list(paths.collection("v1", "secrets", namespace), _Secret)
    return [value for secret in secrets for value in secret_data({"kind": "Secret", "data": secret.data}, public)]


async def read_pod_manifests(cluster: Cluster, pods: Sequence[PodRow]) -> list[Object]:
    """The whole objects of pods, with their variables and arguments; by a list, as the pods themselves were read."""

    async def read(pod: PodRow) -> Sequence[Object]:
        return await cluster.list(paths.pods(pod.metadata.namespace), dict, fields=f"metadata.name={pod.metadata.name}")

    return [manifest for manifests in await asyncio.gather(*map(read, pods)) for manifest in manifests]
