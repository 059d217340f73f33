"""etcdutl, which works on files of etcd without its process."""

from __future__ import annotations

import argparse
import json
import zlib

import msgspec

from core.simulator.etcd.bootstrap import Identity
from core.simulator.etcd.clusters import write_identity
from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.member import member_id
from core.simulator.etcd.snapshots import Restored, read
from core.simulator.shell.calls import Call, command


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("etcdutl", exit_on_error=False)
    snapshot = parser.add_subparsers(required=True).add_parser("snapshot").add_subparsers(dest="what", required=True)
    status, restore = snapshot.add_parser("status"), snapshot.add_parser("restore")
    for each in (status, restore):
        each.add_argument("file")
        each.add_argument("-w", "--write-out", default="simple")
    for name in ("data-dir", "name", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls"):
        restore.add_argument(f"--{name}", required=True)
    restore.add_argument("--bump-revision", type=int, default=0)
    restore.add_argument("--mark-compacted", action="store_true")
    restore.add_argument("--skip-hash-check", action="store_true")
    return parser


@command("etcdutl")
async def etcdutl(call: Call) -> int:
    """`snapshot status` and `snapshot restore`."""
    given = _parser().parse_args(call.arguments)
    content = call.machine.files.read(given.file)
    if content is None:
        call.err(f"Error: stat {given.file}: no such file or directory\n")
        return 1
    try:
        return _status(call, content) if given.what == "status" else _restore(call, given, content)
    except EtcdError as error:
        call.err(f"Error: {error}\n")
        return 1


def _status(call: Call, content: bytes) -> int:
    found = read(content)
    numbers = {"hash": zlib.crc32(content), "revision": found.revision, "totalKey": found.keys}
    call.out(json.dumps({**numbers, "totalSize": len(content) // 512 * 512, "version": "3.6.0"}) + "\n")
    return 0


def _restore(call: Call, given: argparse.Namespace, content: bytes) -> int:
    if bool(given.bump_revision) != given.mark_compacted:
        call.err("Error: --mark-compacted required if --revision-bump > 0\n")
        return 128
    if call.machine.files.listing(given.data_dir):
        raise EtcdError(f'data-dir "{given.data_dir}" not empty or could not be read')
    peers = dict(entry.split("=", 1) for entry in given.initial_cluster.split(","))
    if peers.get(given.name) != given.initial_advertise_peer_urls:
        raise EtcdError(f"--initial-cluster must include {given.name}={given.initial_advertise_peer_urls}")
    snapshot = read(content, checked=not given.skip_hash_check)
    restored = Restored(snapshot, given.initial_cluster_token, list(peers.values()), given.bump_revision)
    own = member_id([peers[given.name]], given.initial_cluster_token)
    whose, database = Identity(restored.cluster, own), msgspec.msgpack.encode(restored)
    write_identity(call.machine, given.data_dir, whose, database)
    return 0
