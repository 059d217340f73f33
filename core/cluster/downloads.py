"""Everything that the machines of a cluster download for its own software; no I/O."""

from __future__ import annotations

from collections.abc import Collection

from core.cluster.daemons import balancer, gateway, shared_address, system
from core.cluster.daemons.addons import ADDONS
from core.cluster.networks import NETWORKS, network_of
from core.cluster.spec.blueprint import Blueprint
from core.machines import agent
from core.machines.artifacts import VersionTable

PACKAGES = frozenset({agent.PACKAGE, *system.PACKAGES, *balancer.PACKAGES, *gateway.PACKAGES, *shared_address.PACKAGES})
"""The packages of all roles, regardless of the document."""

_UNUSED = {"containerd": ("cri-dockerd",), "docker": ("containerd", "runc")}
"""For each container runtime, the name prefixes of the artifacts that it does not need."""


def needed_artifacts(blueprint: Blueprint, table: VersionTable) -> list[tuple[str, str]]:
    """The artifacts with their versions."""
    others = [network for network in NETWORKS.values() if network is not network_of(blueprint)]
    unused = (*(name for network in others for name in network.artifacts), *_UNUSED[blueprint.cluster.runtime])
    unused += () if blueprint.cluster.kube_proxy else ("kube-proxy",)
    unused += () if blueprint.cluster.acme else ("lego",)
    return [(name, version) for name, version in table.artifacts(blueprint.versions) if not name.startswith(unused)]


def pod_images(blueprint: Blueprint, addons: Collection[str]) -> list[str]:
    """The images of the cluster's own pods, with these add-ons."""
    cluster = blueprint.cluster
    names = ["pause", *(name for addon in ADDONS if addon.name in addons for name in addon.images)]
    names += ["coredns"] if cluster.dns else []
    names += network_of(blueprint).pod_images
    return [blueprint.image(name) for name in names]
