"""An environment in a project where others have objects with the same names."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from core.model.schema.providers import OpenStack
from core.providers.base import MachineSpec, OpenPort
from core.providers.openstack.objects.names import MACHINE, Marks
from core.providers.openstack.provider import OpenStackCloud
from tests.unit.providers.openstack.fake_cloud import FakeCloud
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report, spec

NEIGHBOUR = Marks(MARKS.environment, MARKS.identity[:6] + "b" * 6, MARKS.home)
"""Another environment with the same name, and even the same digits in the names of its objects."""

WEB = OpenPort(80, "TCP", True)
GOOD = {"flavor": "m1.small", "image": "debian-12", "floating": "true"}


def shared_project() -> FakeCloud:
    """A project with an external network, an image, and the objects of two others, one of them without marks."""
    project = FakeCloud()
    project.add_network(id="public", name="public", is_router_external=True)
    project.add_image(id="debian", name="debian-12")
    project.add_image(id="half", name="debian-12", status="queued", created_at="2")
    project.add_keypair(name=MARKS.name("key"), public_key="ssh-ed25519 A")
    for marks in (NEIGHBOUR, None):
        _populate(project, marks)
    return project


def _populate(project: Any, marks: Marks | None) -> None:
    """Create somebody's machine with its network and groups, all with the same names as ours."""
    mark_fields = {"description": marks.description, "tags": marks.tags} if marks else {"description": "mail"}
    metadata = marks.metadata("alpha", "worker", "kube-1", 1) if marks else {MACHINE: "kube-1"}
    network = project.add_network(name=MARKS.name("net"), **mark_fields)
    project.add_subnet(name=MARKS.name("subnet"), network_id=network.id, cidr="10.76.0.0/24", **mark_fields)
    router = project.add_router(name=MARKS.name("router"), **mark_fields)
    project.add_port(network_id=network.id, device_id=router.id, device_owner="network:router_interface")
    group = project.add_security_group(name=MARKS.name("alpha", "worker"), **mark_fields)
    project.create_security_group_rule(group.id, direction="ingress", ethertype="IPv4", protocol="tcp")
    server = project.add_server(
        name=MARKS.server_name("kube-1", 1), metadata=metadata, tags=mark_fields.get("tags", ())
    )
    volume = project.add_volume(attachments=[{"server_id": server.id}])
    server.attached_volumes = [{"id": volume.id, "delete_on_termination": True}]
    port = project.add_port(
        name=MARKS.port_name("kube-1"),
        network_id=network.id,
        device_id=server.id,
        device_owner="compute:nova",
        **mark_fields,
    )
    project.add_port(name="spare", network_id=network.id)
    project.add_ip(floating_ip_address="203.0.113.1", port_id=port.id, **mark_fields)
    project.add_ip(floating_ip_address="203.0.113.2", **mark_fields | {"tags": [f"{MACHINE}=kube-1"]})
    if marks:
        project.add_server_group(name=marks.group_name("alpha", "members"))


class Scene:
    """An environment with two machines in that project."""

    def __init__(self, directory: Path, **provider: Any) -> None:
        key = directory / "key"
        private = Ed25519PrivateKey.generate().private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())
        key.write_bytes(private)
        self.project = shared_project()
        self.others = self.project.snapshot()
        self.calls = FakeCalls(self.project)
        self.wanted = OpenStack(cloud="c", access=("192.0.2.0/24",), boot_volume=20, **provider)
        self.specs = [replace(spec(name, **GOOD), host_key=key) for name in ("kube-1", "kube-2")]
        self.report = Report()

    @property
    def cloud(self) -> OpenStackCloud:
        """A new provider without cached state, as in a new process."""
        return OpenStackCloud(MARKS, self.wanted, self.calls)

    @property
    def spec(self) -> MachineSpec:
        return self.specs[0]

    async def deployed(self) -> Scene:
        await self.cloud.create_network(self.specs, self.report)
        cloud = self.cloud
        await asyncio.gather(*(cloud.create(machine_spec, self.report) for machine_spec in self.specs))
        await cloud.open_ports("alpha", [WEB], self.report)
        return self

    def ours(self, kind: str) -> list[Any]:
        """The environment's own objects, which tests can modify."""
        return [row for id, row in self.project.rows[kind].items() if id not in self.others]

    def changed(self) -> dict[str, Any]:
        """The others' objects that have changed."""
        now = self.project.snapshot()
        return {id: now.get(id) for id, before in self.others.items() if now.get(id) != before}
