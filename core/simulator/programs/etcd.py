"""etcd: the process of a cluster member."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from core.simulator.certificates import is_trusted
from core.simulator.errors import MachineError
from core.simulator.etcd.bootstrap import BootstrapFailed, Configuration, Identity, find_member
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member, Process
from core.simulator.etcd_clusters import (
    create_cluster,
    has_data,
    read_identity,
    register_restored_cluster,
    write_identity,
)
from core.simulator.machine.program import Context, ProgramFailed, program

_REMOVED = "the member has been permanently removed from the cluster"
_CHECK_INTERVAL = 0.5
"""Seconds between two checks during a start, because the end of a fault is not reported."""

_REMOVAL_DELAY = 0.05
"""Seconds until a starting member learns from the others that it was removed."""


@program("etcd")
class Etcd:
    """Ready when a majority of the voters knows its name; exits when the others have removed it."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        self._configuration = Configuration.read(context.environ)
        self._joined: tuple[EtcdCluster, Member] | None = None
        self._unwatch: Callable[[], None] = lambda: None
        self._changed = asyncio.Event()
        self._ready = False

    async def start(self) -> None:
        """Find the cluster and wait for its quorum."""
        environ = self._context.environ
        needed = ("ETCD_CERT_FILE", "ETCD_KEY_FILE", "ETCD_TRUSTED_CA_FILE")
        self._context.require_files(*(environ[name] for name in needed if name in environ))
        try:
            etcd_cluster, member = self._enter()
        except (BootstrapFailed, MachineError) as failure:
            raise ProgramFailed(f"discovery failed: {failure}") from failure
        if member is None:
            self._exit_soon()
            return
        self._joined = etcd_cluster, member
        self._unwatch = etcd_cluster.watch(self._handle_change)
        etcd_cluster.start_process(member, self._process(etcd_cluster))
        await self._wait_for_quorum(etcd_cluster, member)
        self._ready = True
        self._context.log(f"ready to serve client requests: member {member.id:x} of cluster {etcd_cluster.id:x}")

    async def stop(self) -> None:
        """Leave the quorum; the data remains."""
        self._unwatch()
        joined, self._joined = self._joined, None
        if joined is not None:
            etcd_cluster, member = joined
            etcd_cluster.stop_process(member)

    def _enter(self) -> tuple[EtcdCluster, Member | None]:
        world, configuration = self._context.world, self._configuration
        register_restored_cluster(world, self._machine, configuration.data)
        etcd_cluster, member = find_member(
            configuration,
            read_identity(self._machine, configuration.data),
            world.etcd_clusters,
            lambda token, members: create_cluster(world, token, members),
            lambda cluster: has_data(world, cluster),
        )
        if member is not None:
            write_identity(self._machine, configuration.data, Identity(etcd_cluster.id, member.id))
        return etcd_cluster, member

    def _process(self, etcd_cluster: EtcdCluster) -> Process:
        machine, environ, faults = self._machine, self._context.environ, self._context.world.faults
        authority = machine.files.read(environ.get("ETCD_TRUSTED_CA_FILE", "")) or b""

        def certificate() -> bytes:
            return machine.files.read(environ.get("ETCD_CERT_FILE", "")) or b""

        def reachable() -> bool:
            # Members whose certificate has expired cannot connect to each other.
            accepted = is_trusted(certificate(), authority, machine.clock())
            return machine.powered and accepted and faults.active("etcd-member-down", machine) is None

        return Process(
            name=self._configuration.name,
            address=machine.address,
            clients=self._configuration.clients,
            since=etcd_cluster.clock(),
            reachable=reachable,
            certificate=certificate,
            authority=authority,
        )

    async def _wait_for_quorum(self, etcd_cluster: EtcdCluster, member: Member) -> None:
        while etcd_cluster.leader is None or not member.started:
            self._changed.clear()
            try:
                async with asyncio.timeout(_CHECK_INTERVAL):
                    await self._changed.wait()
            except TimeoutError:
                continue

    def _handle_change(self) -> None:
        self._changed.set()
        if self._joined is None or not self._ready:
            return
        etcd_cluster, member = self._joined
        if member.id in etcd_cluster.removed:
            self._unwatch()
            member.process, self._joined = None, None
            self._context.exited(0, _REMOVED)

    def _exit_soon(self) -> None:
        """Exit with status 0 soon after the start, because the other members report the removal."""

        async def leave() -> None:
            await asyncio.sleep(_REMOVAL_DELAY * self._context.world.pace)
            self._context.exited(0, _REMOVED)

        self._machine.spawn(leave(), "etcd ends")
