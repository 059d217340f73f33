"""Calico's keys in etcd (libcalico-go, etcdv3 backend): nodes with their address blocks, and resources by kind."""

from __future__ import annotations

import ipaddress
import json
import uuid
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from core.simulator.network.store import Access, AddressesExhausted, KeyStore, NetworkStore

RESOURCES = "/calico/resources/v3/projectcalico.org"
_BLOCKS = "/calico/ipam/v2/assignment/ipv4/block"
_AFFINITIES = "/calico/ipam/v2/host"
_BLOCK_BITS = 26


def access(environ: Mapping[str, str]) -> Access:
    """Read Calico's environment variables (docs.tigera.io, "Configuring calico/node")."""
    names = ("ETCD_ENDPOINTS", "ETCD_CA_CERT_FILE", "ETCD_CERT_FILE", "ETCD_KEY_FILE")
    return Access(*(environ.get(name, "") for name in names))


def resource_key(kind: str, name: str) -> str:
    """A resource's key; `kind` is lower case and plural."""
    return f"{RESOURCES}/{kind}/{name}"


def resource(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    """A new resource."""
    created = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    metadata = {"name": name, "uid": str(uuid.uuid4()), "creationTimestamp": created}
    return {"kind": kind, "apiVersion": "projectcalico.org/v3", "metadata": metadata, "spec": spec}


def register(store: NetworkStore, node: str, address: str, pool: str) -> str:
    """Register a node with a block of the pool's addresses, and return the block; an existing block is kept."""
    block = block_of(store, node) or _free_block(store, pool)
    tunnel = str(ipaddress.ip_network(block)[0])
    if store.get(resource_key("nodes", node)) is None:
        spec = {"bgp": {"ipv4Address": f"{address}/8"}, "ipv4VXLANTunnelAddr": tunnel, "orchRefs": [_reference(node)]}
        store.put(resource_key("nodes", node), resource("Node", node, spec))
    slug = block.replace("/", "-")
    store.put(f"{_BLOCKS}/{slug}", {"cidr": block, "affinity": f"host:{node}"})
    store.put(f"{_AFFINITIES}/{node}/ipv4/block/{slug}", {"state": "confirmed", "deleted": "false"})
    return block


def block_of(store: KeyStore, node: str) -> str | None:
    """The node's address block, None if it has none."""
    affinities = store.list_pairs(f"{_AFFINITIES}/{node}/ipv4/block/")
    return affinities[0].key.rpartition("/")[2].replace("-", "/") if affinities else None


def delete_node(store: KeyStore, node: str) -> bool:
    """Delete a node and release its address block; returns whether the node existed."""
    for pair in store.list_pairs(f"{_AFFINITIES}/{node}/ipv4/block/"):
        store.delete(f"{_BLOCKS}/{pair.key.rpartition('/')[2]}")
        store.delete(pair.key)
    return bool(store.delete(resource_key("nodes", node)))


def tunnels_of_others(store: KeyStore, node: str) -> list[str]:
    """The tunnel addresses of the other nodes, which Felix enters into the node's ARP table (felix/vxlanfdb)."""
    nodes = [json.loads(pair.value) for pair in store.list_pairs(resource_key("nodes", ""))]
    others = [record["spec"] for record in nodes if record["metadata"]["name"] != node]
    return [spec["ipv4VXLANTunnelAddr"] for spec in others if spec.get("ipv4VXLANTunnelAddr")]


def _free_block(store: NetworkStore, pool: str) -> str:
    allocated = {json.loads(pair.value)["cidr"] for pair in store.list_pairs(f"{_BLOCKS}/")}
    network = ipaddress.ip_network(pool)
    blocks = network.subnets(new_prefix=max(_BLOCK_BITS, network.prefixlen))
    free = next((str(block) for block in blocks if str(block) not in allocated), None)
    if free is None:
        raise AddressesExhausted(f"no free address block in {pool}")
    return free


def _reference(node: str) -> dict[str, str]:
    return {"nodeName": node, "orchestrator": "k8s"}
