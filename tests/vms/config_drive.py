"""The config drive that Nova makes of the OpenStack provider's request for a server.

Source: cloud-init's reader, cloudinit/sources/helpers/openstack.py.
"""

from __future__ import annotations

import asyncio
import base64
import json
import shlex
import subprocess
import uuid
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from core.environment.access.ssh_keys import login_key
from core.model.schema.providers import OpenStack
from core.providers.openstack.compute.infrastructure import Placement
from core.providers.openstack.compute.server_creation import server_fields
from core.providers.openstack.networking.networks import PortLocation
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.objects.records import Port
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, spec
from tests.unit.providers.openstack.sample_project import project
from tests.vms.network import HARDWARE_ADDRESS, MTU, PACKAGES, SERVER, SUBNET

NAME, USER = "vm", "admin"

_NETWORK = {
    "links": [{"id": "tap0", "type": "ovs", "ethernet_mac_address": HARDWARE_ADDRESS, "mtu": MTU}],
    "networks": [{"id": "network0", "link": "tap0", "type": "ipv4_dhcp"}],
    "services": [],
}

_BUSY_APT = shlex.join(
    ["systemd-run", "--no-block", "python3", "-c", Path(__file__).with_name("hold_apt.py").read_text()]
)

_LONG_TIME_SLICES = "cd /sys/kernel/debug/sched && echo NO_WAKEUP_PREEMPTION >features && echo 12000000 >base_slice_ns"
"""For each boot; README.md has the reason. Source: Linux's kernel/sched/debug.c and features.h."""


def write_drive(target: Path, keys: Path, *, busy_apt: bool) -> None:
    """Write the drive for a machine with the login key and the host key in `keys`."""
    request = asyncio.run(_request(keys))
    assert request["config_drive"]
    name = request["name"]
    documents = {
        "meta_data.json": {"uuid": str(uuid.uuid4()), "name": name, "hostname": name, "meta": request["metadata"]},
        "network_data.json": _NETWORK,
        "vendor_data.json": {"cloud-init": vendor_data(PACKAGES, _BUSY_APT if busy_apt else "true")},
    }
    for version in ("2018-08-27", "latest"):
        (folder := target.with_suffix("") / "openstack" / version).mkdir(parents=True)
        (folder / "user_data").write_bytes(base64.b64decode(request["user_data"]))
        for file, document in documents.items():
            (folder / file).write_text(json.dumps(document))
    subprocess.run(["genisoimage", "-quiet", "-R", "-J", "-V", "config-2", "-o", target, folder.parents[1]], check=True)


async def _request(keys: Path) -> dict[str, Any]:
    machine = spec(NAME, flavor="m1.small", image="debian-12")
    return await server_fields(
        replace(machine, host_key=keys / "hosts" / NAME, login_key=login_key(keys)),
        OpenStack(cloud="c", user=USER),
        MARKS,
        Offerings(FakeCalls(project())),
        placement=Placement(PortLocation("net", "sub", SUBNET), (), None),
        port=Port("p", "port", "net", SERVER, ""),
        generation=1,
    )


def vendor_data(packages: str, script: str) -> str:
    """A cloud's own package source, a group with the login's name as on Ubuntu, and a script for the first boot."""
    sources = f"rm /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] {packages} ./' >/etc/apt/sources.list"
    first_boot = ["cloud-init-per", "instance", "vendor", "sh", "-c", f"{sources}; {script}"]
    # cloud-init joins these into one script (`shellify` in its util.py).
    commands = ["set -e", first_boot, _LONG_TIME_SLICES]
    document = {"groups": [USER], "apt": {"preserve_sources_list": True}, "bootcmd": commands}
    return "#cloud-config\n" + yaml.safe_dump(document)
