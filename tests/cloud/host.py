"""A whole OpenStack on one nspawn machine, in a network namespace without a way out."""

from __future__ import annotations

import json
import os
import secrets
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

import openstack
import yaml

from core.providers.nspawn.provider import NspawnCloud
from tests.cloud.namespaces import inside, namespace
from tests.cloud.system import HOST_SYSTEM
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab
from tests.kubernetes.probes import eventually
from tests.openstack.inventory import inventory

NAME, HOST, NAMESPACE = "mycloud", "host", f"lab-cloud-{os.getpid()}"

EXTERNAL, OPERATOR, STRANGER = "10.90.0.0/24", "10.90.0.1", "10.90.0.250"
"""The external network, and the tests' two addresses in it."""

_FLOATING = {"start": "10.90.0.100", "end": "10.90.0.199"}
_FLAVORS = {"m1.tiny": (1, 512, 1), "m1.small": (1, 2048, 20), "m1.medium": (2, 4096, 40)}
"""Processors, MiB of memory and GiB of disk."""


@dataclass(frozen=True)
class Cloud:
    """A running cloud; `folder` has its host's files and the tenant's home."""

    folder: Path
    host: Entry
    password: str = field(default_factory=secrets.token_hex)

    @property
    def clouds(self) -> Path:
        """The tenant's `clouds.yaml`, in its usual place."""
        return self.folder / ".config/openstack/clouds.yaml"

    @property
    def keystone(self) -> str:
        return f"http://{self.host['address']}:5000/v3"

    @property
    def network(self) -> Path:
        """The host's network namespace."""
        return NspawnCloud(NAME, self.folder, EXTERNAL)._paths(HOST).network

    @cached_property
    def admin(self) -> Any:
        return self.connect("admin")

    @cached_property
    def tenant(self) -> Any:
        return self.connect("tenant")

    def connect(self, user: str) -> Any:
        """A new connection, to the project with the user's name."""
        login = {"auth_url": self.keystone, "username": user, "project_name": user, "password": self.password}
        domains = {"user_domain_id": "default", "project_domain_id": "default"}
        return openstack.connect(auth=login | domains, load_yaml_config=False, load_envvars=False)

    def run(self, script: str, **variables: str) -> str:
        """Run a script on the host."""
        words = ["env", *(f"{name}={value}" for name, value in variables.items()), "sh", "-ec", script]
        try:
            return Lab(self.folder, "").shell(self.host, shlex.join(words))
        except subprocess.CalledProcessError as error:
            raise AssertionError(f"on the cloud's host: {error.stdout[-2000:]}\n{error.stderr[-4000:]}") from None

    def add_image(self, file: Path, disk_format: str) -> None:
        """Upload an image as the tenant, under the file's name and without properties."""
        image = self.tenant.image.create_image(file.stem, disk_format=disk_format, container_format="bare")
        with file.open("rb") as data:
            image.upload(self.tenant.image, data=data).raise_for_status()

    def objects(self) -> dict[str, list[str]]:
        """Everything in the tenant's project."""
        return inventory(self.clouds, NAME)

    def evidence(self) -> str:
        """The services' last errors, and the end of each server's console."""
        errors = (
            "journalctl -q -o cat -u 'nova*' -u 'neutron*' -u 'glance*' | grep -E ' (ERROR|CRITICAL) ' | tail -n 40"
        )
        return self.run(f"systemctl --failed; {errors}; tail -n 40 /var/lib/nova/instances/*/console.log || true")


@contextmanager
def cloud_running(folder: Path, driver: str, vendor_data: str = "") -> Iterator[Cloud]:
    """A cloud with this compute driver, and without images. The calling thread is in its external network."""
    with (
        namespace(NAMESPACE) as outside,
        inside(outside),
        machines(NAME, folder, EXTERNAL, [HOST], bridge="external", image=HOST_SYSTEM.root) as entries,
    ):
        subprocess.run(["ip", "address", "add", f"{STRANGER}/24", "dev", "external"], check=True)
        cloud = Cloud(folder, entries[HOST])
        try:
            _start(cloud, driver, vendor_data)
        except Exception as error:
            error.add_note(cloud.evidence())
            raise
        _add_offers(cloud.admin)
        _add_tenant(cloud)
        with cloud.admin, cloud.tenant:
            yield cloud


def _start(cloud: Cloud, driver: str, vendor_data: str) -> None:
    variables = {"ADDRESS": str(cloud.host["address"]), "PASSWORD": cloud.password, "DNS": OPERATOR, "DRIVER": driver}
    variables["VENDOR_DATA"] = json.dumps({"cloud-init": vendor_data})
    for script in ("configure.sh", "start.sh"):
        cloud.run(Path(__file__).with_name(script).read_text(), **variables)
    eventually(lambda: len(list(cloud.admin.network.agents())) == 4, "Neutron's agents have registered", 300)
    eventually(lambda: any(cloud.admin.placement.resource_providers()), "nova-compute has registered", 300)
    cloud.run("nova-manage cell_v2 discover_hosts --strict")


def _add_offers(admin: Any) -> None:
    for name, (vcpus, ram, disk) in _FLAVORS.items():
        admin.compute.create_flavor(name=name, vcpus=vcpus, ram=ram, disk=disk)
    physical = {"provider_network_type": "flat", "provider_physical_network": "public"}
    public = admin.network.create_network(name="public", is_router_external=True, **physical)
    addresses = {"cidr": EXTERNAL, "gateway_ip": OPERATOR, "allocation_pools": [_FLOATING]}
    admin.network.create_subnet(network_id=public.id, ip_version=4, is_dhcp_enabled=False, **addresses)


def _add_tenant(cloud: Cloud) -> None:
    """A member of a project, who does step 1 of the guide."""
    identity = cloud.admin.identity
    project = identity.create_project(name="tenant", domain_id="default")
    user = identity.create_user(name="tenant", password=cloud.password, domain_id="default")
    identity.assign_project_role_to_user(project, user, identity.find_role("member"))
    credential = cloud.tenant.identity.create_application_credential(user, "gondolier")
    auth = {"application_credential_id": credential.id, "application_credential_secret": credential.secret}
    entry = {"auth_type": "v3applicationcredential", "auth": {"auth_url": cloud.keystone, **auth}}
    cloud.clouds.parent.mkdir(parents=True)
    cloud.clouds.write_text(yaml.safe_dump({"clouds": {NAME: entry}}))
