"""Flannel's keys in etcd: its configuration, and a lease for the subnet of each machine."""

from __future__ import annotations

import re
from collections.abc import Sequence

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.etcd import etcdctl
from core.cluster.daemons.network import FLANNEL_KEY, flannel_configuration
from core.engine.step import Change, Report, Step
from core.support.errors import Transient

_ADDRESS = re.compile(r'\\"PublicIP\\":\\"([^"\\]+)')


async def flannel_leases(context: ClusterContext) -> dict[str, str]:
    """The keys of all leases, with the addresses of their machines."""
    output = await context.ask_voter(
        lambda voter: etcdctl(voter, "get --prefix /coreos.com/network/subnets/ -w fields")
    )
    return read_leases(output)


def read_leases(fields: str) -> dict[str, str]:
    """The leases in the output of `etcdctl get -w fields`."""
    leases, key = dict[str, str](), ""
    for line in fields.splitlines():
        name, _, value = line.partition(" : ")
        if name == '"Key"':
            key = value.strip('"')
        elif name == '"Value"' and (address := _ADDRESS.search(value)):
            leases[key] = address[1]
    return leases


def flannel_step(context: ClusterContext, requires: Sequence[str]) -> Step:
    """Write the configuration, which every flanneld waits for, and remove leases of addresses that no machine has.

    A machine with a new address gets its previous subnet only if nobody leases it (flannel,
    pkg/subnet/etcd/local_manager.go, tryAcquireLease).
    """
    configuration = flannel_configuration(context.blueprint)

    async def probe() -> Sequence[Change]:
        if not context.api_exists:
            return single_change("create", f"etcd key {FLANNEL_KEY}", configuration)
        try:
            stored = await context.ask_voter(lambda voter: etcdctl(voter, f"get --print-value-only {FLANNEL_KEY}"))
            leases = await flannel_leases(context)
        except Transient as trouble:
            return single_change("create", f"etcd key {FLANNEL_KEY}", trouble.what)
        if stored.strip() != configuration:
            return [Change("update", f"etcd key {FLANNEL_KEY}", stored.strip(), configuration)]
        addresses = set(context.blueprint.addresses.values())
        return [Change("delete", f"etcd key {key}") for key, address in leases.items() if address not in addresses]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        voter = await context.voter()
        await etcdctl(voter, f"put {FLANNEL_KEY} '{configuration}'")
        report("wrote Flannel's configuration to etcd")
        for change in await probe():
            await etcdctl(voter, f"del '{change.subject.removeprefix('etcd key ')}'")

    return context.step("flannel", "Flannel's configuration", probe, apply, requires=frozenset(requires))
