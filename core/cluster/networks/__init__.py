"""The pod networks, behind one protocol.

Each says what its machines and its cluster need, whether it works, and what a node leaves behind in it.
"""

from __future__ import annotations

from collections.abc import Mapping

from core.cluster.networks.calico import Calico
from core.cluster.networks.custom import CustomNetwork
from core.cluster.networks.flannel import Flannel
from core.cluster.networks.protocol import Network
from core.cluster.spec.blueprint import Blueprint

NETWORKS: Mapping[str, Network] = {"calico": Calico(), "flannel": Flannel(), "none": CustomNetwork()}
"""The pod networks by the value of a cluster's field `network`."""


def network_of(blueprint: Blueprint) -> Network:
    return NETWORKS[blueprint.cluster.network]


def network_images(blueprint: Blueprint) -> tuple[str, ...]:
    """The images that the network runs on every machine, outside Kubernetes."""
    return tuple(map(blueprint.image, network_of(blueprint).node_images))
