"""The table of a cluster's certificates.

Source of names, organisations and uses: kubernetes.io, "PKI certificates and requirements".
"""

from __future__ import annotations

from collections.abc import Iterable

from core.cluster.spec.blueprint import Blueprint
from core.cluster.spec.keyring import ENCRYPTION, configuration, new_key
from core.cluster.spec.layout import Node
from core.cluster.spec.pki import Leaf, Pki

AUTHORITIES = {"ca": "kubernetes-ca", "etcd-ca": "etcd-ca", "front-proxy-ca": "front-proxy-ca"}

ADMINISTRATORS = "gondolier:administrators"
GATEWAYS = "gondolier:gateways"
ACME_AGENTS = "gondolier:acme"

ETCD_MEMBER = "member.etcd.gondolier"
"""A name that only members' certificates have: peers accept no other certificate signed by etcd's authority."""

ETCD_OPERATOR = "root"
"""etcd's name for the user with all permissions once access control is on."""
ETCD_NETWORK = "network"
ETCD_API = "kube-apiserver"

_CLUSTER_LEAVES = (
    Leaf("admin", "ca", "gondolier-admin", ADMINISTRATORS),
    Leaf("super-admin", "ca", "gondolier-super-admin", "system:masters"),
    Leaf("kube-proxy", "ca", "system:kube-proxy"),
    Leaf("controller-manager", "ca", "system:kube-controller-manager"),
    Leaf("scheduler", "ca", "system:kube-scheduler"),
    Leaf("apiserver-kubelet-client", "ca", "kube-apiserver-kubelet-client"),
    Leaf("front-proxy-client", "front-proxy-ca", "front-proxy-client"),
    Leaf("apiserver-etcd-client", "etcd-ca", ETCD_API),
    Leaf("etcd-operator", "etcd-ca", ETCD_OPERATOR),
    Leaf("calico-cni", "ca", "gondolier:calico-cni"),
    Leaf("etcd-network", "etcd-ca", ETCD_NETWORK),
    Leaf("metrics-server", "ca", "metrics-server", uses=("server",), names=("gondolier-metrics.kube-system.svc",)),
    # etcd has no such user: this certificate can read its metrics, but no key.
    Leaf("etcd-metrics", "etcd-ca", "metrics"),
)


_NODE_KINDS = ("kubelet", "kubelet-serving", "etcd", "gateway", "acme")
"""File name prefixes of a node's certificates."""


def api_certificate(node: Node) -> str:
    """The file name of a control plane's serving certificate; the first one's has no suffix, as it was the only one."""
    return "apiserver" if node.index == 1 else f"apiserver-{node.name}"


def cluster_leaves() -> tuple[Leaf, ...]:
    """The certificates shared by all nodes."""
    return _CLUSTER_LEAVES


def node_leaves(blueprint: Blueprint, node: Node) -> tuple[Leaf, ...]:
    """The certificates of one node. Raises `Unknown` while its address is unknown."""
    address = blueprint.address(node)
    user = f"system:node:{node.name}"
    leaves = [
        Leaf(f"kubelet-{node.name}", "ca", user, "system:nodes"),
        Leaf(f"kubelet-serving-{node.name}", "ca", user, "system:nodes", ("server",), (node.name, address)),
        Leaf(
            f"etcd-{node.name}",
            "etcd-ca",
            node.name,
            uses=("server", "client"),
            names=(node.name, address, "localhost", "127.0.0.1", "::1", ETCD_MEMBER),
        ),
    ]
    if node.is_control_plane:
        leaves.append(_api_leaf(blueprint, node))
        if blueprint.cluster.has_duties:
            leaves.append(Leaf(f"acme-{node.name}", "ca", f"{ACME_AGENTS}:{node.name}", ACME_AGENTS))
    if node.is_gateway:
        leaves.append(Leaf(f"gateway-{node.name}", "ca", f"gondolier:gateway:{node.name}", GATEWAYS))
    return tuple(leaves)


def delete_leaves(pki: Pki, node: Node) -> None:
    """Delete a removed node's certificates and keys."""
    files = [f"{kind}-{node.name}" for kind in _NODE_KINDS]
    for file in [*files, api_certificate(node)] if node.is_control_plane else files:
        delete_leaf(pki, file)


def delete_leaf(pki: Pki, file: str) -> None:
    """Delete a certificate and its key, if they exist."""
    for suffix in ("crt", "key"):
        (pki.directory / f"{file}.{suffix}").unlink(missing_ok=True)


def _api_leaf(blueprint: Blueprint, node: Node) -> Leaf:
    service = f"kubernetes.default.svc.{blueprint.cluster.dns_domain}"
    names = (
        node.name,
        blueprint.address(node),
        *(floating for name, floating in blueprint.floating.items() if name == node.name),
        *blueprint.cluster.api.names,
        "127.0.0.1",
        "localhost",
        blueprint.api_service_address,
        "kubernetes",
        "kubernetes.default",
        "kubernetes.default.svc",
        service,
    )
    return Leaf(api_certificate(node), "ca", "kube-apiserver", uses=("server",), names=names)


def missing_authorities(pki: Pki) -> list[str]:
    """The authorities and keys that this cluster does not have yet."""
    return [
        *(name for name in AUTHORITIES if not pki.has_authority(name)),
        *(file for file in ("sa.key", ENCRYPTION) if not (pki.directory / file).exists()),
    ]


def create_authorities(pki: Pki) -> None:
    """Create the authorities, the signing key for service accounts and the key that encrypts Secrets at rest."""
    for name, common_name in AUTHORITIES.items():
        pki.make_authority(name, common_name)
    pki.make_signing_pair("sa")
    pki.make_secret(ENCRYPTION, configuration([new_key(1)]))


def stale_leaves(pki: Pki, leaves: Iterable[Leaf]) -> list[Leaf]:
    """The leaves that must be issued or renewed."""
    return [leaf for leaf in leaves if not pki.is_current(leaf)]
