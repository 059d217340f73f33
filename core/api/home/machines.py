"""The interface for views of machines, which need the home's SSH keys."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from typing import Protocol

from core.api.logs import LogRecord
from core.api.objects import ClusterRef
from core.api.views import EtcdView, GatewayView


class MachinesApi(Protocol):
    """The machines of environments, over SSH.

    Raises (every method):
        Refusal: Gondolier did not create the cluster. Trouble: the machine does not answer.
    """

    def service_logs(
        self,
        cluster: ClusterRef,
        machine: str,
        unit: str,
        *,
        tail: int | None = 200,
        since: float | None = None,
        follow: bool = True,
    ) -> AsyncIterator[Sequence[LogRecord]]:
        """The journal of a systemd unit ("kubelet", "containerd", "etcd", "haproxy") on a machine.

        `tail` and `since` are as in `LogQuery`.
        """
        ...

    async def ssh(self, cluster: ClusterRef, machine: str) -> Sequence[str]:
        """The command line of an SSH session, with address, user, jump host, key and a file with the pinned host key.

        The machine belongs to the environment of the cluster; a Docker host has the cluster "".
        """
        ...

    async def gateway(self, cluster: ClusterRef, machine: str) -> GatewayView:
        """The statistics of HAProxy and the published ports of a gateway."""
        ...

    async def etcd(self, cluster: ClusterRef) -> EtcdView:
        """The members and alarms of a cluster's etcd."""
        ...
