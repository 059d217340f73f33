"""The versions of a cluster's components, as recorded and as the cluster itself tells."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from core.cluster.context import ClusterContext
from core.cluster.membership import Member
from core.cluster.versions import newest, recorded_versions, version_problem
from core.machines.steps import Unknown
from core.support.errors import Refusal, Trouble

_PATIENCE = 5.0
"""Seconds after which the cluster's own answer is not waited for: the record says what was deployed."""

_IMAGES = {"coredns/coredns": "coredns", "calico/kube-controllers": "calico"}
"""Components that run as Deployments, by the name of their image."""


async def settle_versions(context: ClusterContext, members: Sequence[Member]) -> dict[str, str]:
    """Raise the blueprint's versions to those that the cluster has, and return the latter; empty if it is new.

    Raises:
        Refusal: the document's Kubernetes version is older.
    """
    stored = context.store.values.all(context.environment, context.name)
    etcd = [{"etcd": member.version} for member in members if member.version]
    found = newest(recorded_versions(stored), *etcd, await _running_versions(context) if stored else {})
    # Others may have added nodes with another runtime.
    installed = {name: version for name, version in found.items() if name in context.blueprint.versions}
    if problem := version_problem(None, installed, context.blueprint.cluster.version):
        raise Refusal(problem, where=context.name, fix="undo the change, or create another cluster")
    context.blueprint.versions = newest(context.blueprint.versions, installed)
    return installed


async def _running_versions(context: ClusterContext) -> dict[str, str]:
    """What nodes and system Deployments tell of their versions; empty if the API does not answer."""
    if not context.api_exists:
        return {}
    try:
        async with asyncio.timeout(_PATIENCE):
            cluster = await context.api()
            nodes, system = await asyncio.gather(
                cluster.get("/api/v1/nodes"), cluster.get("/apis/apps/v1/namespaces/kube-system/deployments")
            )
    except (Trouble, OSError, Unknown):
        return {}
    infos = [node["status"]["nodeInfo"] for node in (nodes or {}).get("items", ())]
    pods = [one["spec"]["template"]["spec"] for one in (system or {}).get("items", ())]
    images = [container["image"] for pod in pods for container in pod["containers"]]
    return newest(*map(_node_versions, infos), *map(_image_version, images))


def _node_versions(info: Mapping[str, str]) -> dict[str, str]:
    runtime, _, version = info["containerRuntimeVersion"].partition("://")
    return {"kubernetes": info["kubeletVersion"].removeprefix("v"), runtime: version.removeprefix("v")}


def _image_version(image: str) -> dict[str, str]:
    name, _, tag = image.rpartition(":")
    return {component: tag.removeprefix("v") for end, component in _IMAGES.items() if name.endswith(end)}
