"""Root's kubeconfig on a control plane."""

from __future__ import annotations

from core.cluster.spec.blueprint import LOOPBACK, Blueprint, pair_files, secret_file, yaml_text
from core.kube.client.embedded_kubeconfig import API_PORT
from core.machines.state import DesiredState

_PKI = "/etc/kubernetes/pki"
_ADMIN = "/etc/kubernetes/admin.conf"
_ROOTS = "/root/.kube/config"


def kubectl_state(blueprint: Blueprint) -> DesiredState:
    """The state with an administrator's kubeconfig at kubeadm's path, and a copy for root unless root has one.

    The kubeconfig only names the files of its credentials, so the copy is written once and outlasts renewals and
    rotations.
    """
    text = _kubeconfig(blueprint.cluster.name)
    files = (*pair_files(f"{_PKI}/admin", blueprint.pair("admin")), secret_file(_ADMIN, text))
    return DesiredState(files=(*files, secret_file(_ROOTS, text)), preserved=frozenset({_ROOTS}))


def _kubeconfig(name: str) -> bytes:
    cluster = {"server": f"https://{LOOPBACK}:{API_PORT}", "certificate-authority": f"{_PKI}/ca.crt"}
    user = {"client-certificate": f"{_PKI}/admin.crt", "client-key": f"{_PKI}/admin.key"}
    return yaml_text(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": cluster}],
            "users": [{"name": "gondolier-admin", "user": user}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": "gondolier-admin"}}],
            "current-context": name,
        }
    )
