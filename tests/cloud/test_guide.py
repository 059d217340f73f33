"""The OpenStack guide on servers that Nova boots, for a Docker host and for a cluster. The tests run in order."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.cloud.host import NAME, OPERATOR, STRANGER, Cloud, cloud_running
from tests.cloud.internet import PACKAGES, certify_registries, internet
from tests.cloud.ports import listening, reachable
from tests.consent import accepting
from tests.kubernetes.lab import Lab, public_url
from tests.mirror import store
from tests.vms import image
from tests.vms.config_drive import vendor_data
from tests.vms.deployment import ENVIRONMENT, logged, page, until

pytestmark = pytest.mark.long

BOOT_ID = "cat /proc/sys/kernel/random/boot_id"


@dataclass(frozen=True)
class Site:
    """The environment of the guide; `before` is what its project had."""

    cloud: Cloud
    lab: Lab
    is_cluster: bool
    file: Path
    before: dict[str, list[str]]

    @property
    def server(self) -> Any:
        (server,) = self.cloud.tenant.compute.servers()
        return server

    @property
    def address(self) -> str:
        (floating,) = self.cloud.tenant.network.ips()
        return str(floating.floating_ip_address)

    @property
    def passphrase(self) -> str:
        return f"--passphrase-file={self.file.with_name('passphrase')}"

    def up(self) -> str:
        return logged(self.lab, "up", str(self.file), "--yes")

    def run(self, command: str) -> str:
        return self.lab.ssh(ENVIRONMENT, self.address, command).strip()

    def serves(self) -> bool:
        return "Welcome to nginx" in page(self.lab)


@pytest.fixture(scope="module")
def cloud(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cloud]:
    folder = tmp_path_factory.mktemp("cloud")
    with cloud_running(folder, "libvirt.LibvirtDriver", vendor_data(PACKAGES, certify_registries(folder))) as running:
        running.add_image(image.as_built(), "qcow2")
        yield running


@pytest.fixture(scope="module")
def lab(cloud: Cloud) -> Iterator[Lab]:
    with internet(cloud) as tenant:
        yield tenant


@pytest.fixture(scope="module", params=["docker", "cluster"])
def site(request: pytest.FixtureRequest, cloud: Cloud, lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Site:
    """Step 2. The only addition is the patch version that the tests build."""
    new = Site(cloud, lab, request.param == "cluster", tmp_path_factory.mktemp("site") / "site.yaml", cloud.objects())
    kind = f"--set=version={store.kubernetes()}" if new.is_cluster else "--docker"
    print(lab.run("init", "--cloud", NAME, "--access", OPERATOR, kind, "--file", str(new.file)), new.file.read_text())
    new.file.with_name("passphrase").write_text("open sesame")
    assert cloud.objects() == new.before
    return new


def test_up_ends_in_a_page_at_the_floating_address(site: Site) -> None:
    site.up()
    assert public_url(site.lab.json("endpoints", ENVIRONMENT)) == f"http://{site.address}:80/"
    assert site.serves()
    assert site.lab.plan(ENVIRONMENT) == []
    if site.is_cluster:
        assert " Ready " in site.lab.run("kubectl", f"{ENVIRONMENT}/alpha", "get", "nodes")


def test_the_server_has_booted_as_the_image_and_the_cloud_say(site: Site) -> None:
    assert site.run("cat /proc/cmdline").startswith("BOOT_IMAGE=/boot/vmlinuz")
    assert int(site.run("findmnt -bno SIZE /")) > 0.9 * site.server.flavor.disk * 2**30
    status = json.loads(site.run("cloud-init status --format json || true"))
    assert (status["status"], status["datasource"], status["errors"]) == ("done", "configdrive", [])
    assert " mtu 1450 " in site.run("ip address show to 10.76.0.0/24")
    assert site.run("systemctl --failed --no-legend") == ""


def test_only_ssh_the_api_and_the_page_answer(site: Site) -> None:
    ports = listening(site.run("ss -Hltn")) | {80}
    assert reachable(site.address, ports, OPERATOR) == ({22, 80, 6443} if site.is_cluster else {22, 80})
    assert reachable(site.address, ports, STRANGER) == {80}


def test_a_backup_is_written(site: Site) -> None:
    logged(site.lab, "backup", ENVIRONMENT, backup := str(site.file.with_suffix(".backup")), site.passphrase)
    site.lab.run("backups", backup, "--verify", site.passphrase)


def test_the_page_is_back_after_a_hard_reboot(site: Site) -> None:
    boot = site.run(BOOT_ID)
    site.cloud.tenant.compute.reboot_server(site.server, "HARD")
    until(lambda: site.server.status == "ACTIVE", "Nova has started the server")
    until(site.serves, "the page is served again")
    assert site.run(BOOT_ID) != boot
    until(lambda: site.lab.plan(ENVIRONMENT) == [], "all conditions hold, and nothing is to be changed")


def test_a_deleted_server_comes_back_at_its_address(site: Site) -> None:
    former, address, compute = site.server, site.address, site.cloud.tenant.compute
    compute.delete_server(former)
    compute.wait_for_delete(former)
    site.lab.run("status", ENVIRONMENT, "--check", code=8)
    if site.is_cluster:
        assert "`gondolier restore FILE`" in site.lab.run("up", str(site.file), "--yes", code=4)
        backup = str(site.file.with_suffix(".backup"))
        accepting(logged, site.lab, "restore", backup, "--yes", site.passphrase)
    else:
        site.up()
    assert (site.server.id != former.id, site.address) == (True, address)
    until(site.serves, "the page is served again")
    assert site.lab.plan(ENVIRONMENT) == []


def test_destroy_leaves_nothing(site: Site) -> None:
    site.lab.run("destroy", ENVIRONMENT, "--yes", code=4)
    site.file.write_text(site.file.read_text().replace("protected: true", "protected: false"))
    site.up()
    logged(site.lab, "destroy", ENVIRONMENT, "--yes")
    assert site.cloud.objects() == site.before
    until(lambda: not site.cloud.run("virsh list --all --name; ip netns").strip(), "no domain or namespace is left")
