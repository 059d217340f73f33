"""The documents of these suites: the sample cluster without its application, behind the firewall."""

from __future__ import annotations

import json
from typing import Any

from tests.kubernetes.lab import document

_SUBNETS = {"calico": "10.93.0.0/24", "flannel": "10.94.0.0/24"}
_FIELDS: dict[str, dict[str, Any]] = {"calico": {"wireguard": True}, "flannel": {"control_plane": {"count": 3}}}

_FIREWALL = {"ports": [{"port": 30000, "end_port": 32767, "sources": []}]}
"""The specs of Services call node ports from pods on other nodes. Strangers still reach none."""


def environment_name(network: str) -> str:
    """The name of the environment on a network, of its bridge and of its fence."""
    return f"on-{network}"


def cluster_document(registry: str, network: str, **fields: Any) -> dict[str, Any]:
    """The document for a network, with further fields of its cluster."""
    readme = json.loads(document(registry, network=network, **_FIELDS[network], **fields))
    provider = {"kind": "nspawn", "subnet": _SUBNETS[network], "bridge": environment_name(network)}
    environment = {"environment": environment_name(network), "provider": provider, "firewall": _FIREWALL}
    return environment | {"components": readme["components"][:1]}
