"""Determines which add-ons are enabled in a cluster."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from core.model.contradiction import Contradiction
from core.model.ports.nginx import NGINX_CLASS, needs_nginx
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration

INGRESS_PORTS = (80, 443)

CLOUD_SERVICES = frozenset({"cinder", "octavia"})
"""The add-ons that use a service of the cloud."""


def enabled_addons(declaration: Declaration, cluster: str, offered: Collection[str] = CLOUD_SERVICES) -> frozenset[str]:
    """The names of a cluster's add-ons in a cloud with the `offered` services.

    By default, a port's host name enables the ingress controller, and storage enables Cinder if the cloud has it.
    "nginx", "paths" and "redirect" are features of the ingress controller, which restarts to get one.
    """
    [addons] = (declared.addons for declared in declaration.clusters() if declared.name == cluster)
    ports = [port for pod in declaration.pods(cluster) for each in pod.applications for port in each.ports if port.host]
    nginx = addons.nginx or _names_nginx_class(declaration, cluster)
    ingress = bool(ports) or nginx if addons.ingress is None else addons.ingress
    nginx = ingress and (nginx or any(port.redirected or needs_nginx(port) for port in ports))
    paths = ingress and any(port.paths != ("/",) for port in ports)
    redirect = ingress and any(port.https_only for port in ports)
    has_volumes = declaration.provider.SERVES_CLUSTERS and "cinder" in offered
    cinder = addons.storage and has_volumes if addons.cinder is None else addons.cinder
    switches = addons.model_dump() | {"ingress": ingress, "nginx": nginx, "paths": paths, "redirect": redirect}
    switches |= {"cinder": cinder, "snapshots": cinder}
    return frozenset(name for name, enabled in switches.items() if enabled)


def _names_nginx_class(declaration: Declaration, cluster: str) -> bool:
    manifests = (manifest for component in declaration.manifests(cluster) for manifest in component.manifests)
    specs = (manifest.get("spec") for manifest in manifests if manifest["kind"] == "Ingress")
    return any(isinstance(spec, dict) and spec.get("ingressClassName") == NGINX_CLASS for spec in specs)


def addon_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find add-ons that need a cloud although the provider is not one, and an ingress that is off despite `acme`."""
    for index, component in enumerate(declaration.components):
        if isinstance(component, KubernetesCluster) and component.acme and component.addons.ingress is False:
            base, needed = ("components", index), "true: `acme` needs this ingress controller"
            yield Contradiction((*base, "addons", "ingress"), "false", needed, ((*base, "acme"),))
        if isinstance(component, KubernetesCluster) and component.addons.nginx and component.addons.ingress is False:
            addons, needed = ("components", index, "addons"), "false: it is a part of the ingress controller"
            yield Contradiction((*addons, "nginx"), "true", needed, ((*addons, "ingress"),))
        if isinstance(component, KubernetesCluster) and not declaration.provider.SERVES_CLUSTERS:
            for name in (name for name in sorted(CLOUD_SERVICES) if getattr(component.addons, name)):
                path, allowed = ("components", index, "addons", name), "false: only the provider openstack has it"
                yield Contradiction(path, "true", allowed, (("provider", "kind"),))


def ingress_ports(declaration: Declaration, cluster: str) -> tuple[int, ...]:
    """The TCP ports of the gateways that the cluster's ingress controller needs."""
    return INGRESS_PORTS if "ingress" in enabled_addons(declaration, cluster) else ()
