"""The flags of the control plane's daemons that derive from the document, quoted for their units."""

from __future__ import annotations

import re
from collections.abc import Mapping

from core.cluster.daemons.api_server import api_flags
from core.cluster.daemons.hardening import API_SERVER_FLAGS, CONTROLLER_MANAGER_FLAGS
from core.model.schema.cluster import KubernetesCluster

_PLAIN = re.compile(r"[\w@+=:,./-]*", re.ASCII)

_CONTROLLERS_RATE = {"kube-api-qps": "50", "kube-api-burst": "100"}
"""The scheduler's and the kubelet's rate. The controller manager's default is 20 and 30 (kubernetes,
pkg/controller/apis/config/v1alpha1), and in a new cluster it first creates a service account for each controller."""


_FAILOVER = {f"default-{state}-toleration-seconds": "15" for state in ("not-ready", "unreachable")}
"""The flags that evict a pod 15 s, instead of 300, after its node has been silent for 50 s.

Source: kubernetes, plugin/pkg/admission/defaulttolerationseconds. The 50 s are not shortened, because they outlast a
kubelet's 45 s with a dead API server (pkg/controller/nodelifecycle/config/v1alpha1/defaults.go).
"""


def control_plane_flags(cluster: KubernetesCluster) -> dict[str, dict[str, str]]:
    """Each program's flags beyond those that every cluster has; the document's come last and win."""
    daemons = cluster.daemons
    gates = ",".join(f"{name}={str(on).lower()}" for name, on in daemons.feature_gates.items())
    common = {"feature-gates": gates} if gates else {}
    return {
        "kube-apiserver": api_flags(cluster.api) | API_SERVER_FLAGS | _FAILOVER | common | daemons.api_server,
        "kube-controller-manager": _CONTROLLERS_RATE | CONTROLLER_MANAGER_FLAGS | common | daemons.controller_manager,
        "kube-scheduler": common | daemons.scheduler,
    }


def unit_arguments(flags: Mapping[str, str]) -> tuple[str, ...]:
    """Each flag with its value, as one argument of ExecStart."""
    return tuple(_quote(f"--{name}={value}") for name, value in flags.items())


def _quote(text: str) -> str:
    """Quote a word where systemd would split or expand it (systemd.service, "Command lines")."""
    if _PLAIN.fullmatch(text):
        return text
    for character, escaped in (("\\", "\\\\"), ('"', '\\"'), ("$", "$$"), ("%", "%%")):
        text = text.replace(character, escaped)
    return f'"{text}"'
