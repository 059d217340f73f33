"""A server's first boot, and its life as a Docker host, in order."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from core.providers.openstack.compute.userdata import IDENTITY_FILE
from tests.kubernetes.lab import Lab
from tests.mirror import registry
from tests.vms.config_drive import NAME, USER
from tests.vms.deployment import ENVIRONMENT, deploy, page, until
from tests.vms.documents import docker_components
from tests.vms.machine import VirtualMachine, virtual_machine
from tests.vms.network import MTU, NAMESPACE, OUTSIDE_ADDRESS, OUTSIDE_NAME, ROUTER, cloud_network

pytestmark = pytest.mark.long

NGINX = "$(pgrep -o nginx)"
IN_CONTAINER = f"nsenter --mount --net --target {NGINX}"


@pytest.fixture(scope="module")
def machine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VirtualMachine]:
    folder = tmp_path_factory.mktemp("vm")
    with cloud_network(folder) as network, virtual_machine(folder, network, busy_apt=True) as booting:
        yield booting


@pytest.fixture(scope="module")
def lab(machine: VirtualMachine, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """The deployment starts as soon as the machine lets anybody log in."""
    with registry.serving(f"{ROUTER}:5000", NAMESPACE, ["nginx"]) as url:
        inside = Lab(tmp_path_factory.mktemp("home"), url, machine.network.enter)
        deploy(inside, [machine.entry("docker-host")], docker_components(url))
        yield inside


def test_it_becomes_a_docker_host_although_apt_is_busy(machine: VirtualMachine, lab: Lab) -> None:
    assert "Welcome to nginx" in page(lab)
    assert machine.run("cat /var/tmp/waited-for-apt").split() == ["install", "update"]
    assert lab.plan(ENVIRONMENT) == []


def test_cloud_init_has_applied_the_user_data(machine: VirtualMachine) -> None:
    status = json.loads(machine.attempt("cloud-init status --wait --format json").stdout)
    assert (status["status"], status["datasource"], status["errors"]) == ("done", "configdrive", [])
    assert machine.run("hostname") == NAME
    assert json.loads(machine.run(f"cat {IDENTITY_FILE}"))["machine"] == NAME
    assert [place for place in machine.network.attempts() if place.startswith("169.254.")] == []


def test_the_login_has_the_name_of_a_group(machine: VirtualMachine) -> None:
    assert machine.run(f"getent group {USER}").startswith(f"{USER}:")
    assert machine.run(f"id -gn {USER}") == "users"


def test_the_image_is_debian_13_with_the_clouds_dns_server_and_a_time_service(machine: VirtualMachine) -> None:
    assert machine.run("cat /etc/debian_version").startswith("13.")
    assert machine.run("grep ^nameserver /etc/resolv.conf") == "nameserver 127.0.0.53"
    assert machine.run(f"getent hosts {OUTSIDE_NAME}").split()[0] == OUTSIDE_ADDRESS
    assert machine.run("systemctl is-active systemd-timesyncd") == "active"


def test_no_unit_has_failed_and_no_daemon_of_a_role_is_enabled(machine: VirtualMachine) -> None:
    assert machine.run("systemctl --failed --no-legend") == ""
    assert machine.attempt("systemctl is-enabled haproxy nftables").stdout.split() == ["disabled", "disabled"]


def test_the_container_is_confined_by_apparmor_and_cgroup_v2(machine: VirtualMachine, lab: Lab) -> None:
    assert machine.run(f"cat /proc/{NGINX}/attr/current") == "docker-default (enforce)"
    assert machine.run(f"cat /proc/{NGINX}/cgroup").startswith("0::/system.slice/docker-")


def test_the_container_has_the_machines_mtu(machine: VirtualMachine, lab: Lab) -> None:
    assert machine.run(f"{IN_CONTAINER} cat /sys/class/net/eth0/mtu") == str(MTU)
    machine.run(f"{IN_CONTAINER} ping -c 1 -W 60 -s {MTU - 28} {ROUTER}")


def test_the_container_resolves_names_behind_systemd_resolved(machine: VirtualMachine, lab: Lab) -> None:
    assert OUTSIDE_ADDRESS in machine.run(f"{IN_CONTAINER} nslookup -type=a {OUTSIDE_NAME}")


def test_it_survives_a_reboot(machine: VirtualMachine, lab: Lab) -> None:
    machine.reboot()
    until(lambda: "Welcome to nginx" in page(lab), "the page is served again")
    assert machine.run(f"cat /proc/{NGINX}/attr/current") == "docker-default (enforce)"
    assert lab.plan(ENVIRONMENT) == []
