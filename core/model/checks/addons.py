"""Which add-ons a cluster gets."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from core.model.contradiction import Contradiction
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration

INGRESS_PORTS = (80, 443)

CLOUD_SERVICES = frozenset({"cinder", "octavia"})
"""The add-ons that use a service of the cloud."""


def enabled_addons(declaration: Declaration, cluster: str, offered: Collection[str] = CLOUD_SERVICES) -> frozenset[str]:
    """The names of a cluster's add-ons in a cloud with the `offered` services.

    By default, a port's host name brings the ingress controller, and storage brings Cinder where there is one.
    """
    [chosen] = (one.addons for one in declaration.clusters() if one.name == cluster)
    ports = (port for pod in declaration.pods(cluster) for one in pod.applications for port in one.ports)
    ingress = any(port.host for port in ports) if chosen.ingress is None else chosen.ingress
    has_volumes = declaration.provider.SERVES_CLUSTERS and "cinder" in offered
    cinder = chosen.storage and has_volumes if chosen.cinder is None else chosen.cinder
    switches = chosen.model_dump() | {"ingress": ingress, "cinder": cinder, "snapshots": cinder}
    return frozenset(name for name, wanted in switches.items() if wanted)


def addon_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Add-ons for a cloud's services, without a cloud."""
    for index, part in enumerate(declaration.components):
        if isinstance(part, KubernetesCluster) and not declaration.provider.SERVES_CLUSTERS:
            for name in (name for name in sorted(CLOUD_SERVICES) if getattr(part.addons, name)):
                path, allowed = ("components", index, "addons", name), "false: only the provider openstack has it"
                yield Contradiction(path, "true", allowed, (("provider", "kind"),))


def ingress_ports(declaration: Declaration, cluster: str) -> tuple[int, ...]:
    """The TCP ports of the gateways that the cluster's ingress controller needs."""
    return INGRESS_PORTS if "ingress" in enabled_addons(declaration, cluster) else ()
