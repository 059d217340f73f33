"""A kubeconfig with its certificates inside."""

from __future__ import annotations

import base64
from dataclasses import dataclass, field
from typing import Any

API_PORT = 6443
"""The port of the API server on a control plane node."""


@dataclass(frozen=True, slots=True)
class EmbeddedCertificates:
    """The cluster's authority, and a user's certificate with its key; all PEM."""

    authority: bytes
    certificate: bytes
    key: bytes = field(repr=False)


def embedded_kubeconfig(cluster: str, server: str, user: str, certificates: EmbeddedCertificates) -> dict[str, Any]:
    """A kubeconfig for one user of one cluster."""
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": cluster,
        "clusters": [
            {
                "name": cluster,
                "cluster": {"server": server, "certificate-authority-data": _base64(certificates.authority)},
            }
        ],
        "users": [
            {
                "name": user,
                "user": {
                    "client-certificate-data": _base64(certificates.certificate),
                    "client-key-data": _base64(certificates.key),
                },
            }
        ],
        "contexts": [{"name": cluster, "context": {"cluster": cluster, "user": user}}],
    }


def _base64(content: bytes) -> str:
    return base64.b64encode(content).decode()
