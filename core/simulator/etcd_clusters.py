"""The etcd clusters of a world: created, saved, restored, and deleted together with their last data."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from core.simulator.etcd.bootstrap import Identity, key_of
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member
from core.simulator.etcd.snapshots import Restored
from core.simulator.etcd.storage import dump, load
from core.simulator.kubernetes.objects import Objects

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine
    from core.simulator.world import World

BUCKET = "etcd"
DATA = "/var/lib/etcd/data"
DATABASE = "member/snap/db"
_LOG = "member/wal/0000000000000000-0000000000000000.wal"
"""The first log file; it starts with the cluster's and the member's id."""


def load_clusters(world: World) -> None:
    """Restore the saved clusters; must be called before any machine runs."""
    for _, content in world.storage.items(BUCKET):
        _add_cluster(world, load(content))
    # A fault may separate members from the others, or reconnect them.
    world.faults.listen(lambda: _notify_all(world))


def create_cluster(world: World, token: str, members: list[Member]) -> EtcdCluster:
    """Create a cluster, and delete those of which nothing remains."""
    prune(world)
    etcd_cluster = EtcdCluster(token, members)
    _add_cluster(world, etcd_cluster)
    return etcd_cluster


def register_restored_cluster(world: World, machine: Machine, data_directory: str) -> None:
    """Create the cluster of a restored data directory, unless another of its members was started before."""
    identity, content = read_identity(machine, data_directory), machine.files.read(f"{data_directory}/{DATABASE}")
    if identity is None or not content or key_of(identity.cluster) in world.etcd_clusters:
        return
    restored = msgspec.msgpack.decode(content, type=Restored)
    etcd_cluster = restored.etcd_cluster()
    for path, raw in restored.snapshot.objects.items():
        world.storage.put(_objects_bucket(etcd_cluster), path, raw)
    _add_cluster(world, etcd_cluster)
    etcd_cluster.objects.skip_to(restored.snapshot.version + restored.bump)


def prune(world: World) -> None:
    """Delete clusters that have neither a running process nor data on any machine."""
    clusters_with_data = {
        identity.cluster for machine in world.machines.values() if (identity := read_identity(machine))
    }
    for key, etcd_cluster in list(world.etcd_clusters.items()):
        if etcd_cluster.id not in clusters_with_data and not any(
            member.process for member in etcd_cluster.members.values()
        ):
            del world.etcd_clusters[key]
            world.storage.put(BUCKET, key, None)
            world.storage.drop(_objects_bucket(etcd_cluster))


def has_data(world: World, cluster: int) -> bool:
    """Whether any machine has data of a cluster."""
    identities = (read_identity(machine) for machine in world.machines.values())
    return any(identity is not None and identity.cluster == cluster for identity in identities)


def read_identity(machine: Machine, data_directory: str = DATA) -> Identity | None:
    """The cluster and member that a machine's data belongs to, None without data."""
    content = machine.files.read(f"{data_directory}/{_LOG}")
    return Identity.read(content) if content else None


def write_identity(machine: Machine, data_directory: str, identity: Identity, database: bytes = b"") -> None:
    """Create a data directory; `database` is the input of `register_restored_cluster`."""
    machine.files.mkdir(data_directory, 0o700)
    machine.files.write(f"{data_directory}/{_LOG}", identity.write(), 0o600)
    machine.files.write(f"{data_directory}/{DATABASE}", database, 0o600)


def _add_cluster(world: World, etcd_cluster: EtcdCluster) -> None:
    key = key_of(etcd_cluster.id)
    etcd_cluster.pace = lambda: world.pace
    etcd_cluster.objects = Objects(world.storage.writer(_objects_bucket(etcd_cluster)))
    etcd_cluster.objects.load(world.storage.items(_objects_bucket(etcd_cluster)))
    etcd_cluster.watch(lambda: world.storage.put(BUCKET, key, lambda: dump(etcd_cluster)))
    world.etcd_clusters[key] = etcd_cluster


def _notify_all(world: World) -> None:
    for etcd_cluster in list(world.etcd_clusters.values()):
        etcd_cluster.notify()


def _objects_bucket(etcd_cluster: EtcdCluster) -> str:
    return f"objects:{key_of(etcd_cluster.id)}"
