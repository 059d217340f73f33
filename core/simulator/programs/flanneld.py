"""flanneld: leases a subnet of the pod network in etcd and writes it to a file for CNI."""

from __future__ import annotations

import asyncio

from core.simulator.machine.program import Context, ProgramFailed, program
from core.simulator.network.flannel import PREFIX, Lease, is_leased, lease
from core.simulator.network.routes import open_pod_network
from core.simulator.network.store import Access, NetworkStore, StoreErrors

SUBNET_FILE = "/run/flannel/subnet.env"
_BRIDGED = "net/bridge/bridge-nf-call-iptables"
_NO_MODULE = f"Failed to check br_netfilter: stat /proc/sys/{_BRIDGED}: no such file or directory"
_PAUSE = 0.2


@program("flanneld")
class Flanneld:
    """Ready when the machine has a subnet."""

    def __init__(self, context: Context) -> None:
        self._context = context
        options = ("etcd-endpoints", "etcd-cafile", "etcd-certfile", "etcd-keyfile")
        self._store = NetworkStore.open(context.world, context.machine, Access(*map(context.option, options)))

    async def start(self) -> None:
        """Wait until a subnet can be leased; fails without the module br_netfilter."""
        context = self._context
        while (acquired := self._lease()) is None:
            await asyncio.sleep(_PAUSE * context.world.pace)
        context.machine.files.write(context.option("subnet-file", SUBNET_FILE), acquired.environment())
        open_pod_network(context.machine)
        context.log(f"Wrote subnet file; running backend. Subnet: {acquired.subnet}")

    async def stop(self) -> None:
        """The lease and the file remain, as with the real flanneld."""

    def _lease(self) -> Lease | None:
        context = self._context
        prefix, address = context.option("etcd-prefix", PREFIX), context.option("iface", context.machine.address)
        try:
            # Machines from an older simulator may have a subnet without the module, and keep working.
            if context.machine.kernel.sysctl(_BRIDGED) is None and not is_leased(self._store, address, prefix):
                raise ProgramFailed(_NO_MODULE)
            acquired = lease(self._store, address, prefix)
        except StoreErrors as error:
            context.log(f"Couldn't fetch network config: {error}")
            return None
        if acquired is None:
            context.log(f"Couldn't fetch network config: Key not found ({prefix}/config)")
        return acquired
