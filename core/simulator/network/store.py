"""Access to a pod network's keys in etcd, with the network's certificate."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any, Protocol

from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.etcdctl.client import ClientMachine, ClientWorld, EtcdClient
from core.simulator.etcd.etcdctl.options import EtcdctlOptions, UsageError
from core.simulator.etcd.keys import KeyValue, Range


class AddressesExhausted(Exception):
    """The pod network has no free addresses."""


StoreErrors = (EtcdError, UsageError, AddressesExhausted)
"""Errors while a network gets its addresses: rejected by etcd, missing file, or no free address; the text has details.

Every method of `NetworkStore` raises the first two.
"""


class KeyStore(Protocol):
    """A store whose keys can be listed and deleted."""

    def list_pairs(self, key: str, *, prefix: bool = True) -> list[KeyValue]: ...

    def delete(self, key: str, *, prefix: bool = False) -> int: ...


@dataclass(frozen=True, slots=True)
class Access:
    """The etcd endpoints, and the paths of the certificate files."""

    endpoints: str
    authority: str
    certificate: str
    key: str


@dataclass(frozen=True, slots=True)
class NetworkStore:
    """The key-value store as seen by one user. Every method raises one of `StoreErrors`."""

    client: EtcdClient

    @classmethod
    def open(cls, world: ClientWorld, machine: ClientMachine, access: Access) -> NetworkStore:
        """Open the store from a machine."""
        flags = {"endpoints": access.endpoints, "cacert": access.authority, "cert": access.certificate}
        return cls(EtcdClient(world, machine, EtcdctlOptions((), flags | {"key": access.key})))

    def get(self, key: str) -> str | None:
        """A key's value, None if it does not exist."""
        pairs = self.list_pairs(key, prefix=False)
        return pairs[0].value if pairs else None

    def list_pairs(self, key: str, *, prefix: bool = True) -> list[KeyValue]:
        """The pair with this key, or all pairs with this prefix."""
        key_range = Range.of(key, prefix=prefix)
        etcd_cluster, _ = self.client.authorize(key_range, write=False)
        return etcd_cluster.keys.get(key_range)

    def put(self, key: str, value: Any) -> None:
        """Set a key to a string, or to any other value as JSON."""
        etcd_cluster, _ = self.client.authorize(Range(key), write=True)
        etcd_cluster.keys.put(key, value if isinstance(value, str) else json.dumps(value, separators=(",", ":")))
        etcd_cluster.notify()

    def delete(self, key: str, *, prefix: bool = False) -> int:
        """Delete a key, or all keys with this prefix; returns the number of deleted keys."""
        key_range = Range.of(key, prefix=prefix)
        etcd_cluster, _ = self.client.authorize(key_range, write=True)
        deleted = etcd_cluster.keys.delete(key_range)
        etcd_cluster.notify()
        return deleted
