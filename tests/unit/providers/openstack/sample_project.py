"""A project with fixed listings behind the interface of openstacksdk's connection."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any


def named(name: str, **fields: Any) -> SimpleNamespace:
    return SimpleNamespace(id=f"id-{name}", name=name, **fields)


def listing(*resources: SimpleNamespace) -> Callable[..., Iterator[SimpleNamespace]]:
    return lambda **query: iter(resources)


def project() -> SimpleNamespace:
    """A project with the interface of the SDK's connection."""
    limits = dict.fromkeys(
        ("total_cores_used", "total_cores", "total_ram_used", "total_ram", "server_groups_used", "server_groups"), 8
    )
    absolute = SimpleNamespace(instances_used=2, instances=10, server_group_members=-1, **limits)
    image = named(
        "debian-12", status="active", min_disk=0, min_ram=0, size=1, created_at="", properties={"os_distro": "debian"}
    )
    compute = SimpleNamespace(
        flavors=listing(named("m1.small", vcpus=1, ram=2048, disk=20), named("m1.tiny", vcpus=1, ram=512, disk=1)),
        keypairs=listing(named("ada", public_key="ssh-ed25519 ADA")),
        availability_zones=listing(named("nova", state={"available": True}), named("old", state={"available": False})),
        get_limits=lambda: SimpleNamespace(absolute=absolute),
    )
    network = SimpleNamespace(
        networks=listing(
            named("private", is_router_external=False, mtu=1450, tags=[], description=""),
            named("public", is_router_external=True, mtu=1500, tags=[], description=""),
        ),
        get_quota=lambda project, details: SimpleNamespace(ports={"used": 3, "reserved": 1, "limit": 50}),
    )
    session = SimpleNamespace(get_project_id=lambda: "p")
    images = SimpleNamespace(images=listing(image))
    return SimpleNamespace(compute=compute, network=network, session=session, image=images)
