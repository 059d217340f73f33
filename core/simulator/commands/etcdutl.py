"""etcdutl, which works on files of etcd without its process."""

from __future__ import annotations

import argparse
import json
import zlib

import msgspec

from core.simulator.etcd.bootstrap import Identity
from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.member import member_id
from core.simulator.etcd.snapshots import Restored, read
from core.simulator.etcd_clusters import write_identity
from core.simulator.shell.calls import Call, command


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("etcdutl", exit_on_error=False)
    snapshot = parser.add_subparsers(required=True).add_parser("snapshot").add_subparsers(dest="action", required=True)
    status, restore = snapshot.add_parser("status"), snapshot.add_parser("restore")
    for subcommand in (status, restore):
        subcommand.add_argument("file")
        subcommand.add_argument("-w", "--write-out", default="simple")
    for name in ("data-dir", "name", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls"):
        restore.add_argument(f"--{name}", required=True)
    restore.add_argument("--bump-revision", type=int, default=0)
    restore.add_argument("--mark-compacted", action="store_true")
    restore.add_argument("--skip-hash-check", action="store_true")
    return parser


@command("etcdutl")
async def etcdutl(call: Call) -> int:
    """`snapshot status` and `snapshot restore`."""
    options = _parser().parse_args(call.arguments)
    content = call.machine.files.read(options.file)
    if content is None:
        call.err(f"Error: stat {options.file}: no such file or directory\n")
        return 1
    try:
        return _status(call, content) if options.action == "status" else _restore(call, options, content)
    except EtcdError as error:
        call.err(f"Error: {error}\n")
        return 1


def _status(call: Call, content: bytes) -> int:
    snapshot = read(content)
    numbers = {"hash": zlib.crc32(content), "revision": snapshot.revision, "totalKey": snapshot.keys}
    call.out(json.dumps({**numbers, "totalSize": len(content) // 512 * 512, "version": "3.6.0"}) + "\n")
    return 0


def _restore(call: Call, options: argparse.Namespace, content: bytes) -> int:
    if bool(options.bump_revision) != options.mark_compacted:
        call.err("Error: --mark-compacted required if --revision-bump > 0\n")
        return 128
    if call.machine.files.listing(options.data_dir):
        raise EtcdError(f'data-dir "{options.data_dir}" not empty or could not be read')
    peers = dict(entry.split("=", 1) for entry in options.initial_cluster.split(","))
    if peers.get(options.name) != options.initial_advertise_peer_urls:
        raise EtcdError(f"--initial-cluster must include {options.name}={options.initial_advertise_peer_urls}")
    snapshot = read(content, checked=not options.skip_hash_check)
    restored = Restored(snapshot, options.initial_cluster_token, list(peers.values()), options.bump_revision)
    local_id = member_id([peers[options.name]], options.initial_cluster_token)
    identity, database = Identity(restored.cluster, local_id), msgspec.msgpack.encode(restored)
    write_identity(call.machine, options.data_dir, identity, database)
    return 0
