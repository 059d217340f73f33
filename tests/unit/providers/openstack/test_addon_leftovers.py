"""Only the floating addresses of a cluster's own load balancers are released with it."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from core.providers.openstack.addons.leftovers import ClusterLeftovers
from core.providers.openstack.objects.names import Marks

MARKS = Marks("lab", "a" * 12, "b" * 12)


def _described(cluster: str, **fields: Any) -> Any:
    description = f"Kubernetes external service shop/web from cluster {MARKS.cluster_name(cluster)}"
    return SimpleNamespace(**{"description": description, "id": str(fields), "tags": []} | fields)


async def test_an_address_that_was_kept_or_serves_something_else_is_named_and_stays() -> None:
    balancers = [
        _described(cluster, name=port, vip_port_id=port, provisioning_status="ACTIVE")
        for cluster, port in (("old", "ours"), ("old", "borrowing"), ("new", "theirs"))
    ]
    balancers.append(_described("old", name="broken", vip_port_id=None, provisioning_status="ERROR"))
    addresses = [
        _described("old", floating_ip_address="192.0.2.1", port_id="ours"),
        _described("old", floating_ip_address="192.0.2.2", port_id="theirs"),
        _described("old", floating_ip_address="192.0.2.3", port_id=None),
        _described("old", floating_ip_address="192.0.2.4", port_id="borrowing", description="reserved by hand"),
    ]
    by_id = {row.id: row for row in (*balancers, *addresses)}
    cloud = SimpleNamespace(
        network=SimpleNamespace(ips=lambda: addresses, get_ip=by_id.get, delete_ip=addresses.remove),
        load_balancer=SimpleNamespace(
            load_balancers=lambda: balancers,
            get_load_balancer=by_id.get,
            delete_load_balancer=lambda balancer, cascade: balancers.remove(balancer),
        ),
    )
    lines: list[str] = []

    async def call(work: Callable[[Any], Any]) -> Any:
        return work(cloud)

    async def pause(_: float) -> None:
        pass

    leftovers = ClusterLeftovers(SimpleNamespace(query=call, execute=call), MARKS, "old", pause)
    await leftovers.remove_balancers(lambda text, level="info": lines.append(text))

    assert [balancer.name for balancer in balancers] == ["theirs"]
    assert [address.floating_ip_address for address in addresses] == ["192.0.2.2", "192.0.2.3", "192.0.2.4"]
    assert [line.rpartition(": ")[2] for line in lines if "are kept" in line] == ["192.0.2.2, 192.0.2.3"]
