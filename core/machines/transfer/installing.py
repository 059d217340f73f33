"""Installs programs on a machine, each by the cheapest way."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Mapping, Sequence
from itertools import chain
from pathlib import Path

from core.agent.common.quantities import size_text
from core.engine.step import Report
from core.machines.artifacts import Program
from core.machines.difference import PROGRAM_MODE
from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import encode_copy, encode_upload, missing_copies
from core.machines.ssh.shared import Peers
from core.machines.transfer.delivery import Delivery

CACHE_ON_MACHINE = "/var/cache/gondolier"
"""Path on a machine at which the operator's artifact cache may be mounted read-only, or baked into its image."""

SMALL = 1 << 15
"""Bytes below which a program is simply uploaded: that costs less than the commands that would arrange a copy."""

_RANKS = {
    "etcd": 0,
    **dict.fromkeys(("containerd", "runc", "crictl", "cni-plugins", "cri-dockerd"), 1),
    **dict.fromkeys(("kubelet", "kube-proxy", "flannel", "flannel-cni"), 3),
    "calicoctl": 4,
    **dict.fromkeys(("kube-controller-manager", "kube-scheduler"), 5),
}
_OTHERS = 2
"""The order of uploads.

Programs with more work to do after their arrival go first: etcd's bootstrap, the runtime's pulls, the API server's
start, the kubelet's copies and the pod network's start then overlap with the remaining uploads.
"""


def rank_of(artifact: str) -> int:
    """An artifact's place among downloads and uploads; the lowest goes first."""
    return _RANKS.get(artifact, _OTHERS)


async def install_programs(
    connection: Connection, programs: Mapping[Program, str], cache: Path, report: Report
) -> None:
    """Install programs, given with the names of their artifacts.

    Raises:
        Trouble: the machine cannot write one.
        Unreachable: the connection was lost.
    """
    missing = await _copy_from_cache(connection, list(programs), report) if programs else []
    peers = connection.shared.peers_of(connection.name) or Peers()
    deliveries = (
        Delivery(connection, peers, program, cache, rank_of(programs[program]), report)
        for program in missing
        if program.size >= SMALL
    )
    small = [program for program in missing if program.size < SMALL]
    await all_or_none(_upload_together(connection, small, report), *(delivery.run() for delivery in deliveries))


async def all_or_none(*work: Awaitable[object]) -> None:
    """Wait for all work; the first error ends the rest, which would otherwise run into the step's next attempt."""
    tasks = [asyncio.ensure_future(awaitable) for awaitable in work]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _copy_from_cache(connection: Connection, programs: Sequence[Program], report: Report) -> list[Program]:
    """Copy what the machine has in its own cache, and return the rest."""
    copies = (
        encode_copy(program.path, f"{CACHE_ON_MACHINE}/{program.cache_path}", program.sha256, PROGRAM_MODE)
        for program in programs
    )
    missing = missing_copies(await connection.run_file_operations(chain.from_iterable(copies), timeout=600))
    for program in programs:
        if program.path not in missing:
            report(f"{connection.name}: copied {program.path} ({size_text(program.size)})")
    return [program for program in programs if program.path in missing]


async def _upload_together(connection: Connection, programs: Sequence[Program], report: Report) -> None:
    if programs:
        uploads = [encode_upload(program.local, program.path, PROGRAM_MODE, program.sha256) for program in programs]
        await connection.run_file_operations(chain.from_iterable(uploads))
        report(f"{connection.name}: uploaded {', '.join(program.path for program in programs)}")
