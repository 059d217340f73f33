"""The etcd clusters of a world: created, saved, restored, and deleted together with their last data."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from core.simulator.etcd.bootstrap import Identity, key_of
from core.simulator.etcd.ensemble import Ensemble
from core.simulator.etcd.member import Member
from core.simulator.etcd.snapshots import Restored
from core.simulator.etcd.storage import dump, load
from core.simulator.kubernetes.objects import Objects

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine
    from core.simulator.world import World

ROOM = "etcd"
DATA = "/var/lib/etcd/data"
DATABASE = "member/snap/db"
_LOG = "member/wal/0000000000000000-0000000000000000.wal"
"""The first log file; it starts with the cluster's and the member's id."""


def load_clusters(world: World) -> None:
    """Restore the saved clusters; must be called before any machine runs."""
    for _, content in world.storage.items(ROOM):
        _add_cluster(world, load(content))
    # A fault may separate members from the others, or reconnect them.
    world.faults.listen(lambda: _notify_all(world))


def make_cluster(world: World, token: str, members: list[Member]) -> Ensemble:
    """Create a cluster, and delete those of which nothing remains."""
    prune(world)
    ensemble = Ensemble(token, members)
    _add_cluster(world, ensemble)
    return ensemble


def revive(world: World, machine: Machine, data: str) -> None:
    """Create the cluster of a restored data directory, unless another of its members was started before."""
    found, content = read_identity(machine, data), machine.files.read(f"{data}/{DATABASE}")
    if found is None or not content or key_of(found.cluster) in world.ensembles:
        return
    restored = msgspec.msgpack.decode(content, type=Restored)
    ensemble = restored.ensemble()
    for path, raw in restored.snapshot.objects.items():
        world.storage.put(_objects_room(ensemble), path, raw)
    _add_cluster(world, ensemble)
    ensemble.objects.skip_to(restored.snapshot.version + restored.bump)


def prune(world: World) -> None:
    """Delete clusters that have neither a running process nor data on any machine."""
    held = {found.cluster for machine in world.machines.values() if (found := read_identity(machine))}
    for key, ensemble in list(world.ensembles.items()):
        if ensemble.id not in held and not any(member.process for member in ensemble.members.values()):
            del world.ensembles[key]
            world.storage.put(ROOM, key, None)
            world.storage.drop(_objects_room(ensemble))


def has_data(world: World, cluster: int) -> bool:
    """Whether any machine has data of a cluster."""
    found = (read_identity(machine) for machine in world.machines.values())
    return any(each is not None and each.cluster == cluster for each in found)


def read_identity(machine: Machine, data: str = DATA) -> Identity | None:
    """The cluster and member that a machine's data belongs to, None without data."""
    content = machine.files.read(f"{data}/{_LOG}")
    return Identity.read(content) if content else None


def write_identity(machine: Machine, data: str, whose: Identity, database: bytes = b"") -> None:
    """Create a data directory; `database` is what `revive` needs."""
    machine.files.mkdir(data, 0o700)
    machine.files.write(f"{data}/{_LOG}", whose.write(), 0o600)
    machine.files.write(f"{data}/{DATABASE}", database, 0o600)


def cluster_at(world: World, machine: Machine) -> Ensemble | None:
    """The cluster with a running member on a machine, with or without quorum."""
    found = (each for each in world.ensembles.values() if each.at(machine.address) is not None)
    return next(found, None)


def _add_cluster(world: World, ensemble: Ensemble) -> None:
    key = key_of(ensemble.id)
    ensemble.pace = lambda: world.pace
    ensemble.objects = Objects(world.storage.journal(_objects_room(ensemble)))
    ensemble.objects.load(world.storage.items(_objects_room(ensemble)))
    ensemble.watch(lambda: world.storage.put(ROOM, key, lambda: dump(ensemble)))
    world.ensembles[key] = ensemble


def _notify_all(world: World) -> None:
    for ensemble in list(world.ensembles.values()):
        ensemble.notify()


def _objects_room(ensemble: Ensemble) -> str:
    return f"objects:{key_of(ensemble.id)}"
