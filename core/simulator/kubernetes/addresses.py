"""Allocates the cluster IPs and node ports of Services."""

from __future__ import annotations

import ipaddress
import itertools
import random
from collections.abc import Iterator

from core.simulator.kubernetes.errors import ApiError, invalid
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object

NODE_PORTS = range(30000, 32768)
# The start of the range is for addresses requested by users (kubernetes.io, "Service ClusterIP allocation").
_RESERVED = 256


class ServiceAddresses:
    """Allocates cluster IPs from `cidr`, and node ports."""

    def __init__(self, objects: Objects, cidr: str) -> None:
        self._objects = objects
        self.network = ipaddress.ip_network(cidr)

    @property
    def first(self) -> str:
        """The cluster IP of the API itself."""
        return str(self.network.network_address + 1)

    def allocate(self, service: Object, before: Object | None) -> None:
        """Fill in cluster IP and node ports; those of `before` stay. ApiError 422 if a requested one is unavailable."""
        spec = service.setdefault("spec", {})
        if spec.get("type") == "ExternalName":
            for key in ("clusterIP", "clusterIPs"):
                spec.pop(key, None)
            return
        old = (before or {}).get("spec", {})
        if not spec.get("clusterIP"):
            spec["clusterIP"] = old.get("clusterIP") or (spec.get("clusterIPs") or [""])[0] or self._free_address()
        elif spec["clusterIP"] != old.get("clusterIP"):
            self._check(service, old)
        spec["clusterIPs"] = [spec["clusterIP"]]
        if spec.get("type") in ("NodePort", "LoadBalancer"):
            self._add_ports(service, old)
        else:
            for port in spec.get("ports") or ():
                port.pop("nodePort", None)

    def _check(self, service: Object, old: Object) -> None:
        address, name = service["spec"]["clusterIP"], service["metadata"].get("name", "")
        if old.get("clusterIP") not in (None, "", "None") and old.get("type") != "ExternalName":
            cause = f'Invalid value: ["{address}"]: may not change once set'
            raise invalid("Service", "", name, [("spec.clusterIPs[0]", cause)])
        if address == "None":
            return
        text = f'Invalid value: ["{address}"]: failed to allocate IP {address}: '
        if not _is_inside(address, self.network):
            reason = "the provided network does not match the current range"
            raise invalid("Service", "", name, [("spec.clusterIPs", text + reason)])
        if address in self._addresses():
            raise invalid("Service", "", name, [("spec.clusterIPs", text + "provided IP is already allocated")])

    def _addresses(self) -> set[str]:
        return {str(service["spec"].get("clusterIP")) for service in self._objects.list("services")}

    def _free_address(self) -> str:
        allocated, size = self._addresses(), self.network.num_addresses
        start = min(_RESERVED, size // 16)
        for _ in range(64):
            address = str(self.network.network_address + random.randrange(max(2, start), size - 1))
            if address not in allocated:
                return address
        hosts = (str(self.network.network_address + offset) for offset in range(2, size - 1))
        address = next((address for address in itertools.islice(hosts, 1 << 20) if address not in allocated), "")
        if not address:
            raise ApiError(500, "InternalError", "failed to allocate a serviceIP: range is full")
        return address

    def _add_ports(self, service: Object, old: Object) -> None:
        previous = {(port.get("name"), port["port"]): port.get("nodePort") for port in old.get("ports") or ()}
        allocated = self._node_ports(service)
        for index, port in enumerate(service["spec"].get("ports") or ()):
            requested = port.get("nodePort") or previous.get((port.get("name"), port.get("port")))
            if requested in allocated:
                text = f"Invalid value: {requested}: provided port is already allocated"
                raise invalid("Service", "", service["metadata"]["name"], [(f"spec.ports[{index}].nodePort", text)])
            port["nodePort"] = requested or next(_free_ports(allocated))
            allocated.add(port["nodePort"])

    def _node_ports(self, service: Object) -> set[int]:
        service_key = (service["metadata"].get("namespace"), service["metadata"].get("name"))
        return {
            port["nodePort"]
            for existing in self._objects.list("services")
            if (existing["metadata"]["namespace"], existing["metadata"]["name"]) != service_key
            for port in existing["spec"].get("ports") or ()
            if port.get("nodePort")
        }


def _free_ports(allocated: set[int]) -> Iterator[int]:
    free = [port for port in NODE_PORTS if port not in allocated]
    random.shuffle(free)
    if not free:
        raise ApiError(500, "InternalError", "failed to allocate a nodePort: range is full")
    return iter(free)


def _is_inside(address: str, network: ipaddress.IPv4Network | ipaddress.IPv6Network) -> bool:
    try:
        return ipaddress.ip_address(address) in network
    except ValueError:
        return False
