"""Secrets as stored in etcd; of a value, only the prefix with the encryption key's name is simulated."""

from __future__ import annotations

from collections.abc import Iterator

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.keys import KeyValue
from core.simulator.kubernetes.encryption import EncryptionKey

SECRETS = "/registry/secrets/"

_DEFAULT_KEY = EncryptionKey("key-1")
"""The key assumed for a Secret that no API server has written."""


def secret_pairs(etcd_cluster: EtcdCluster) -> Iterator[KeyValue]:
    """The keys and values of all Secrets."""
    for secret in etcd_cluster.objects.list("secrets"):
        namespace, name, version = (secret["metadata"][field] for field in ("namespace", "name", "resourceVersion"))
        encryption_key = etcd_cluster.objects.encryption_keys.get((namespace, name), _DEFAULT_KEY)
        yield KeyValue(f"{SECRETS}{namespace}/{name}", encryption_key.prefix, int(version), int(version), 1)


def stored_form(pair: KeyValue) -> bytes:
    """A pair as stored in the database: the protocol buffer `KeyValue` (etcd, api/mvccpb/kv.proto)."""
    key, value = pair.key.encode(), pair.value.encode()
    numbers = b"\x10%b\x18%b\x20%b" % (_varint(pair.created), _varint(pair.modified), _varint(pair.version))
    return b"\x0a" + _varint(len(key)) + key + numbers + b"\x2a" + _varint(len(value)) + value


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)
