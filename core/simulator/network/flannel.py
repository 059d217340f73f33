"""Flannel's keys in etcd (flannel, pkg/subnet/etcd): the network configuration, and a lease for each machine."""

from __future__ import annotations

import ipaddress
import json
from dataclasses import dataclass
from itertools import islice

from core.simulator.network.store import AddressesExhausted, NetworkStore

PREFIX = "/coreos.com/network"
_SUBNET_BITS = 24
_OVERHEAD = 50
"""The VXLAN overhead per packet in bytes."""


@dataclass(frozen=True, slots=True)
class Lease:
    """A machine's subnet of the pod network."""

    network: str
    subnet: str

    def environment(self) -> str:
        """The content of the file that the CNI plug-in reads."""
        gateway = ipaddress.ip_network(self.subnet)[1]
        return (
            f"FLANNEL_NETWORK={self.network}\nFLANNEL_SUBNET={gateway}/{_SUBNET_BITS}\n"
            f"FLANNEL_MTU={1500 - _OVERHEAD}\nFLANNEL_IPMASQ=true\n"
        )


def is_leased(store: NetworkStore, address: str, prefix: str = PREFIX) -> bool:
    """Whether a machine has a subnet."""
    return any(json.loads(pair.value)["PublicIP"] == address for pair in store.list_pairs(f"{prefix}/subnets/"))


def lease(store: NetworkStore, address: str, prefix: str = PREFIX) -> Lease | None:
    """Lease a subnet, the previous one if possible; None while the network is not configured."""
    configuration = store.get(f"{prefix}/config")
    if configuration is None:
        return None
    network = str(json.loads(configuration)["Network"])
    leases = {pair.key.rpartition("/")[2]: json.loads(pair.value) for pair in store.list_pairs(f"{prefix}/subnets/")}
    previous = next((slug for slug, value in leases.items() if value["PublicIP"] == address), None)
    slug = previous or _free_subnet(network, set(leases))
    octets = ":".join(f"{int(part):02x}" for part in address.split("."))
    backend = {"VNI": 1, "VtepMAC": f"02:00:{octets}"}
    store.put(f"{prefix}/subnets/{slug}", {"PublicIP": address, "BackendType": "vxlan", "BackendData": backend})
    return Lease(network, slug.replace("-", "/"))


def _free_subnet(network: str, leased: set[str]) -> str:
    pod_network = ipaddress.IPv4Network(network)
    # flanneld does not use the network's first subnet.
    subnets = islice(pod_network.subnets(new_prefix=max(_SUBNET_BITS, pod_network.prefixlen)), 1, None)
    free = next((_slug(subnet) for subnet in subnets if _slug(subnet) not in leased), None)
    if free is None:
        raise AddressesExhausted(f"failed to register network: out of subnets in {network}")
    return free


def _slug(subnet: ipaddress.IPv4Network) -> str:
    return str(subnet).replace("/", "-")
