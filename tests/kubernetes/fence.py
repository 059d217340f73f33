"""Keeps the traffic of the tests' machines on this computer."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from core.model.schema.cluster import SERVICE_NETWORKS
from tests.kubernetes.lab import HOST_LINK

_FENCE = """\
table inet {name} {{
    chain forwarded {{
        type filter hook forward priority -10;
        iifname "{name}" oifname != {{ "{name}", "{registry}" }} reject
    }}
    chain delivered {{
        type filter hook input priority -10;
        iifname "{name}" ct state new reject
    }}
}}
"""
"""The host is closed as well, because a DNS server or a proxy on it would ask others."""

_NO_SERVICES = """\
table inet {name} {{
    chain forwarded {{
        type filter hook forward priority -10;
        iifname "gnd-*" ip daddr {services} drop
    }}
}}
"""

_NO_FENCE = "table inet {name}\ndelete table inet {name}\n"
"""Removes the table whether it exists or not; a killed run leaves it."""


@contextmanager
def services_fenced() -> Iterator[None]:
    """Until kube-proxy has its rules, a request for a Service takes the machine's default route; it ends here."""
    _nft(_NO_FENCE + _NO_SERVICES, "lab_services")
    try:
        yield
    finally:
        _nft(_NO_FENCE, "lab_services")


def fence(bridge: str, registry_link: str = HOST_LINK) -> None:
    """Keep a bridge's machines from everything but each other and the lab's registry."""
    _nft(_NO_FENCE + _FENCE, bridge, registry_link)


def unfence(bridge: str) -> None:
    _nft(_NO_FENCE, bridge)


def _nft(template: str, name: str, registry_link: str = HOST_LINK) -> None:
    rules = template.format(name=name, registry=registry_link, services=SERVICE_NETWORKS[0])
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)
