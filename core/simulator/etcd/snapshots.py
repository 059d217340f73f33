"""Snapshots: a cluster's whole state in one file that ends with its SHA-256, as etcd writes them.

The format is the simulator's own; sizes, checksum and messages are etcd's (etcdutl/snapshot/v3_snapshot.go).
"""

from __future__ import annotations

import hashlib
import zlib
from collections.abc import Sequence

import msgspec

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.member import Member, cluster_id, member_id
from core.simulator.etcd.secrets import secret_pairs, stored_form
from core.simulator.etcd.storage import dump, load
from core.simulator.kubernetes.objects import ENCRYPTION_KEYS

_PAGE = 4096
_DIGEST = 32


class Snapshot(msgspec.Struct, frozen=True):
    """A saved cluster: the output of `storage.dump`, and its Kubernetes objects with their latest version."""

    cluster: bytes
    objects: dict[str, bytes]
    version: int

    @property
    def revision(self) -> int:
        """The latest revision, as far as Kubernetes knows it."""
        return self.version

    @property
    def keys(self) -> int:
        """The number of keys."""
        return len(load(self.cluster).keys) + sum(not path.startswith(ENCRYPTION_KEYS) for path in self.objects)


class Restored(msgspec.Struct, frozen=True):
    """A data directory that `etcdutl snapshot restore` has made and no process has opened yet."""

    snapshot: Snapshot
    token: str
    peers: Sequence[str]
    bump: int

    @property
    def cluster(self) -> int:
        """The id of the new cluster, the same on all its members."""
        return cluster_id(member_id([peer], self.token) for peer in self.peers)

    def etcd_cluster(self) -> EtcdCluster:
        """The new cluster with the old keys, users and roles; none of its members runs."""
        old = load(self.snapshot.cluster)
        members = [Member(member_id([peer], self.token), (peer,)) for peer in self.peers]
        restored = EtcdCluster(self.token, members, id=self.cluster)
        restored.keys, restored.access = old.keys, old.access
        restored.keys.revision += self.bump
        return restored


def save(etcd_cluster: EtcdCluster) -> bytes:
    """The file of a snapshot."""
    snapshot = Snapshot(dump(etcd_cluster), dict(etcd_cluster.objects.stored()), etcd_cluster.objects.version)
    # `read` ignores what follows the compressed part: it shows the names of the Secrets' keys, as a real database does.
    packed = zlib.compress(msgspec.msgpack.encode(snapshot)) + b"".join(map(stored_form, secret_pairs(etcd_cluster)))
    database = packed + bytes(-len(packed) % _PAGE)
    return database + hashlib.sha256(database).digest()


def read(content: bytes, *, checked: bool = False) -> Snapshot:
    """Read a snapshot's file; with `checked`, verify its hash.

    Raises:
        EtcdError: it is damaged.
    """
    database, digest = (content[:-_DIGEST], content[-_DIGEST:]) if len(content) % 512 == _DIGEST else (content, b"")
    if checked and not digest:
        raise EtcdError("snapshot missing hash but --skip-hash-check=false")
    if checked and hashlib.sha256(database).digest() != digest:
        raise EtcdError(f"expected sha256 {list(digest)}, got {list(hashlib.sha256(database).digest())}")
    try:
        return msgspec.msgpack.decode(zlib.decompressobj().decompress(database), type=Snapshot)
    except (zlib.error, msgspec.DecodeError) as error:
        raise EtcdError("invalid database") from error
