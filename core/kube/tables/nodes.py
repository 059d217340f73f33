"""Nodes (kubernetes/pkg/printers/internalversion: printNode)."""

from __future__ import annotations

from core.api.tables import Health
from core.kube.rows import NodeRow
from core.kube.rows.status_text import node_address, node_ready, node_status
from core.kube.tables.columns import AGE, LABELS, NAME, joined, text

_ROLE = "node-role.kubernetes.io/"
_OLD_ROLE = "kubernetes.io/role"


def roles(node: NodeRow) -> tuple[str, ...]:
    """The roles of the node, from its labels."""
    role_names = {key.removeprefix(_ROLE) for key in node.metadata.labels if key.startswith(_ROLE)}
    legacy_role = node.metadata.labels.get(_OLD_ROLE)
    return tuple(sorted((role_names | {legacy_role} if legacy_role else role_names) - {""}))


def health(node: NodeRow) -> Health:
    """Whether pods can run on it: "warn" if it is cordoned, "bad" if its kubelet is not ready or silent."""
    if not node_ready(node):
        return "bad"
    return "warn" if node.spec.unschedulable else "good"


def _external(node: NodeRow) -> str:
    return next((address.address for address in node.status.addresses if address.type == "ExternalIP"), "")


COLUMNS = (
    NAME,
    text("STATUS", node_status),
    text("ROLES", lambda node: joined(roles(node))),
    AGE,
    text("VERSION", lambda node: str(node.status.node_info.kubelet_version)),
    text("INTERNAL-IP", node_address),
    text("EXTERNAL-IP", _external, wide=True),
    text("OS-IMAGE", lambda node: str(node.status.node_info.os_image), wide=True),
    text("KERNEL-VERSION", lambda node: str(node.status.node_info.kernel_version), wide=True),
    text("CONTAINER-RUNTIME", lambda node: str(node.status.node_info.container_runtime_version), wide=True),
    text("TAINTS", lambda node: joined(f"{taint.key}:{taint.effect}" for taint in node.spec.taints), wide=True),
    LABELS,
)
