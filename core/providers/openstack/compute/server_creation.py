"""Creates servers, and reattaches a port that a server has lost."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

from core.engine.step import Report
from core.model.schema.providers import OpenStack
from core.providers.base import MachineSpec
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Conflict
from core.providers.openstack.compute.boot_volumes import boot_source
from core.providers.openstack.compute.infrastructure import Placement
from core.providers.openstack.compute.servers import current_server, state
from core.providers.openstack.compute.userdata import FirstBoot, cloud_config, encoded
from core.providers.openstack.networking.security_groups import role_spec
from core.providers.openstack.objects.creation import mark_not_stored
from core.providers.openstack.objects.listing import server_row
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.objects.ownership import get_owned, has_mark
from core.providers.openstack.objects.records import Port, Server
from core.support.errors import Refusal, Transient, Trouble


async def server_fields(
    spec: MachineSpec,
    provider: OpenStack,
    marks: Marks,
    offerings: Offerings,
    *,
    placement: Placement,
    port: Port,
    generation: int,
) -> dict[str, Any]:
    """The arguments of the SDK's call that creates the server.

    Raises:
        Refusal: the flavor or image does not exist.
    """
    options = dict(spec.options)
    flavor, image, keys = await asyncio.gather(
        offerings.flavor(_required_option(spec, options, "flavor")),
        offerings.image(_required_option(spec, options, "image")),
        _login_keys(spec, options, offerings),
    )
    fields: dict[str, Any] = {
        "name": marks.server_name(spec.name, generation),
        "flavor_id": flavor.id,
        "networks": [{"port": port.id}],
        "user_data": encoded(cloud_config(_first_boot(spec, provider, marks, generation, keys))),
        "config_drive": True,
        "metadata": marks.metadata(spec.component, role_spec(spec).role, spec.name, generation),
        "tags": marks.tags,
        **boot_source(provider, image.id),
    }
    fields |= {name: options[key] for key, name in _PASSED_OPTIONS.items() if options.get(key)}
    if placement.server_group is not None:
        fields["scheduler_hints"] = {"group": placement.server_group}
    return fields


_PASSED_OPTIONS = {"key_pair": "key_name", "availability_zone": "availability_zone"}
"""Options of a spec that are passed on unchanged, with the SDK's name of each."""


async def create_server(calls: Calls, marks: Marks, fields: dict[str, Any]) -> Server:
    """Create a server on ports of the environment.

    Raises:
        Refusal: the cloud does not store the mark; the server has been deleted again.
        Transient: the port is in use by another server, which may be an earlier one of the same machine.
    """

    def create(cloud: Any) -> Server:
        for network in fields["networks"]:
            get_owned(cloud, marks, "port", network["port"])
        return server_row(cloud.compute.create_server(**fields))

    try:
        server = await calls.execute(create)
    except Conflict as conflict:
        raise Transient(f"server {fields['name']} cannot be created: {conflict.what}") from conflict
    # The reply has only the id; the SDK fills in the fields that it sent.
    if not has_mark(marks, "server", await calls.query(lambda cloud: cloud.compute.get_server(server.id))):
        await calls.execute(lambda cloud: cloud.compute.delete_server(server.id))
        raise mark_not_stored("server")
    return server


async def reattach_port(calls: Calls, marks: Marks, servers: list[Server], port: Port, report: Report) -> None:
    """Attach the machine's port to a running server whose port was deleted by somebody else."""
    server = current_server(servers[0].machine, servers) if servers else None
    if server is None or state(server) != "running" or port.device == server.id:
        return
    if port.device:
        message = f"port {port.name} belongs to server {port.device}, not to {server.name}"
        raise Refusal(message, where=server.machine, fix="detach it there, then deploy again")
    report(f"server {server.name} has lost its port: attaching {port.name} with address {port.address}", "warning")

    def attach(cloud: Any) -> None:
        get_owned(cloud, marks, "port", port.id)
        cloud.compute.create_server_interface(get_owned(cloud, marks, "server", server.id), port_id=port.id)

    await calls.execute(attach)


async def _login_keys(spec: MachineSpec, options: dict[str, str], offerings: Offerings) -> list[str]:
    """Public keys for the machines' user. A key pair is added here because Nova would install it only for root."""
    name = options.get("key_pair")
    return [spec.login_key, *([await offerings.public_key(name)] if name else [])]


def _first_boot(
    spec: MachineSpec, provider: OpenStack, marks: Marks, generation: int, keys: Sequence[str]
) -> FirstBoot:
    try:
        private = spec.host_key.read_text(encoding="utf-8")
        return FirstBoot(
            name=spec.name,
            user=provider.user,
            host_key=private,
            host_public=_public_key(private),
            login_keys=keys,
            identity={
                "environment": marks.environment,
                "id": marks.identity,
                "component": spec.component,
                "role": spec.role,
                "machine": spec.name,
                "generation": str(generation),
            },
        )
    except (OSError, ValueError) as error:
        raise Trouble(f"the host key of {spec.name} cannot be read: {error}", where=str(spec.host_key)) from error


def _public_key(private: str) -> str:
    from cryptography.hazmat.primitives import serialization

    key = serialization.load_ssh_private_key(private.encode(), None)
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    return public.decode()


def _required_option(spec: MachineSpec, options: dict[str, str], name: str) -> str:
    if not options.get(name):
        raise Refusal(f"{spec.name} has no {name}", where="provider openstack", fix=f"set provider.{name}")
    return options[name]
