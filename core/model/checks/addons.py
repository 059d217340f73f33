"""Determines which add-ons are enabled in a cluster."""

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

    By default, a port's host name enables the ingress controller, and storage enables Cinder if the cloud has it.
    """
    [addons] = (declared.addons for declared in declaration.clusters() if declared.name == cluster)
    ports = (
        port for pod in declaration.pods(cluster) for application in pod.applications for port in application.ports
    )
    ingress = any(port.host for port in ports) if addons.ingress is None else addons.ingress
    has_volumes = declaration.provider.SERVES_CLUSTERS and "cinder" in offered
    cinder = addons.storage and has_volumes if addons.cinder is None else addons.cinder
    switches = addons.model_dump() | {"ingress": ingress, "cinder": cinder, "snapshots": cinder}
    return frozenset(name for name, enabled in switches.items() if enabled)


def addon_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find add-ons that need a cloud although the provider is not one, and an ingress that is off despite `acme`."""
    for index, component in enumerate(declaration.components):
        if isinstance(component, KubernetesCluster) and component.acme and component.addons.ingress is False:
            base, needed = ("components", index), "true: `acme` needs this ingress controller"
            yield Contradiction((*base, "addons", "ingress"), "false", needed, ((*base, "acme"),))
        if isinstance(component, KubernetesCluster) and not declaration.provider.SERVES_CLUSTERS:
            for name in (name for name in sorted(CLOUD_SERVICES) if getattr(component.addons, name)):
                path, allowed = ("components", index, "addons", name), "false: only the provider openstack has it"
                yield Contradiction(path, "true", allowed, (("provider", "kind"),))


def ingress_ports(declaration: Declaration, cluster: str) -> tuple[int, ...]:
    """The TCP ports of the gateways that the cluster's ingress controller needs."""
    return INGRESS_PORTS if "ingress" in enabled_addons(declaration, cluster) else ()
