"""The script that saves the state of a member without a quorum."""

from __future__ import annotations

from core.simulator.etcd.bootstrap import key_of
from core.simulator.etcd.snapshots import save
from core.simulator.etcd_clusters import read_identity
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"#!/bin/sh\n# Saves the state of a member whose etcd has lost its quorum")
async def rescue(call: Call, text: str) -> int:
    """Writes the snapshot to the first argument."""
    identity = read_identity(call.machine)
    etcd_cluster = call.world.etcd_clusters.get(key_of(identity.cluster)) if identity else None
    if etcd_cluster is None:
        call.err("cp: cannot stat '/var/lib/etcd/data/member': No such file or directory\n")
        return 1
    call.machine.files.write(call.environ["1"], save(etcd_cluster), 0o600)
    return 0
