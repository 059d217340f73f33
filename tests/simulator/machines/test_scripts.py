"""The simulator supports every script and command that the product sends."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

import core.cluster
from core.cluster.daemons import etcd, system
from core.cluster.daemons.gateway import gateway_state
from core.cluster.etcd import quorum_recovery
from core.cluster.networks import custom
from core.cluster.nodes import prefetch
from core.cluster.plan import steps
from core.cluster.wireguard import mesh
from core.environment.access.cleanup import _REMOVE_BACKUPS
from core.environment.access.cleanup import _SCRIPT as RETIRE
from core.environment.docker_hosts import engine as docker_host
from core.environment.http_checks import firewall, pod_network
from core.machines import host_paths, kernel, vitals
from core.machines.images import cri
from core.machines.scripts import script
from core.machines.ssh.connection import _STREAM, Connection
from core.machines.unit_actions import restart_command, start_command
from core.simulator.machine.machine import Machine
from core.simulator.machine.packages import AVAILABLE_PACKAGES
from core.simulator.shell.interpreter import UNKNOWN
from core.workloads.docker import handover
from core.workloads.pods.actions import list_command, stop_command

PRODUCT = Path(core.cluster.__file__).parents[1]
MACHINE_SCRIPTS = sorted(path.name for path in (PRODUCT / "machines/scripts").glob("*.sh"))

GIVEN = {
    "boot.sh": "",
    "facts.sh": "host\n",
    "gauge.sh": "size /etc\n",
    "originals.sh": "prune /etc\n",
    "packages.sh": "socat\n",
    "place.sh": "absent - - - - /etc/nothing\n",
    "units.sh": "daemon-reload\nshow ssh.service\n",
    "stream.sh": "",
    "subdirectory.sh": "",
    "tree.sh": "",
    "upkeep.sh": "",
}
"""The input for each script of core/machines."""

WIREGUARD = Path(mesh.PROGRAM).name

COMMANDS = {
    "set settings": (kernel._SET, "net/ipv4/ip_forward 1\n"),
    "load modules": (kernel._LOAD, "overlay\n"),
    "unload a module": ("PATH=/usr/sbin:/sbin rmmod dm_crypt", ""),
    "vitals": (vitals._SCRIPT, "unit ssh.service\ndisk /\nage /etc/os-release\n"),
    "host paths": (f"{host_paths._SCRIPT}\ninspect /srv", ""),
    "hand over": (f"{handover._SCRIPT}hand_back gondolier-handover-1.service", ""),
    "retire": ("sh -s", RETIRE),
    "remove backups": ("sh -s", _REMOVE_BACKUPS),
    "withdraw": ("systemctl is-active gondolier-backup.service; rm -f /var/lib/gondolier-backup/request", ""),
    "rescue": ("sh -s /tmp/rescued", quorum_recovery._SCRIPT),
    "install": (f"setsid --wait sh -c {shlex.quote(script('packages.sh'))} packages 180", "socat"),
    "stream": (f"{_STREAM}\nstream {shlex.quote('journalctl -u etcd -n 5 -o cat')}", ""),
    "etcd's data": (f"test -d {etcd.DATA}/member", ""),
    "flannel's subnet": ("test -s /run/flannel/subnet.env", ""),
    "two states": ("systemctl is-active calico-node.service flanneld.service; cat /proc/net/arp", ""),
    "etcd's state": ("systemctl is-active etcd.service", ""),
    "tunnel": ("systemctl stop calico-node.service; ip link delete vxlan.calico", ""),
    "bridge": (custom._FORGET_SUBNET, ""),
    "kube-proxy's rules": ("kube-proxy --cleanup", ""),
    "pull": (f"{prefetch._PULL} quay.io/calico/node:v3.31.7".removeprefix("/usr/local/bin/"), ""),
    "engine": ("systemctl start docker.service; systemctl is-active --quiet docker.service", ""),
    "start": (start_command("kubelet.service"), ""),
    "stop": ("systemctl stop kubelet.service", ""),
    "restart": (restart_command("kubelet.service", "calico-node.service"), ""),
    "set aside": (f"systemctl stop etcd.service; mv {etcd.DATA} {etcd.DATA}.removed-$(date +%s)", ""),
    "own API server": (steps._OWN_READYZ.removeprefix("/usr/local/bin/"), ""),
    "last words": ("journalctl -u etcd.service -n 10 --no-pager -o cat", ""),
    "renew a lease": ("touch -c /run/gondolier-hold", ""),
    "packets": (pod_network._SCRIPT.read_text(), "1 question\n"),
    "firewall": (firewall._COMMAND, ""),
    "WireGuard's key": (f"{WIREGUARD} key", ""),
    "WireGuard's peers": (f"{WIREGUARD} unmet 192.0.2.1; {WIREGUARD} silent 192.0.2.1", ""),
    "WireGuard's routes": (f"{WIREGUARD} unroute", ""),
    "list containers": (list_command("0f2c"), ""),
    "image": ("crictl inspecti --output json postgres:17", ""),
    "pull with a login": (f"{cri._WITH_LOGIN}crictl pull postgres:17", "ada:password"),
    "stop containers": (stop_command(["0f2c"]), ""),
}


@pytest.mark.parametrize("name", MACHINE_SCRIPTS)
async def test_the_simulator_supports_all_scripts_for_machines(link: Connection, name: str) -> None:
    calls = {"stream.sh": "\nstream true", "subdirectory.sh": "\nsurvey /var/lib", "tree.sh": "\nlook /var/lib"}
    text = script(name) + calls.get(name, "")
    command = f"sh -c {shlex.quote(text)} upkeep list 180" if name == "upkeep.sh" else text
    done = await link.run(command, stdin=GIVEN[name], check=False)
    assert (done.status, done.stderr) == (0, "")


@pytest.mark.parametrize("name", COMMANDS)
async def test_the_simulator_supports_all_commands_of_the_product(link: Connection, name: str) -> None:
    command, stdin = COMMANDS[name]
    done = await link.run(command, stdin=stdin, check=False)
    assert done.status != UNKNOWN
    assert "gondolier simulator" not in done.stderr


def test_the_list_of_commands_is_complete() -> None:
    """A new command of the product must be added here and to the simulator."""
    sent = re.compile(r"(?:(?:connection|voter|link)\.(?:run|feed|stream)|await run_watched)\(")
    packages = ("cluster", "environment", "workloads", "machines")
    files = [path for package in packages for path in sorted((PRODUCT / package).rglob("*.py"))]
    counts = {str(path.relative_to(PRODUCT)): len(sent.findall(path.read_text())) for path in files}
    assert {path: count for path, count in counts.items() if count} == {
        "cluster/daemons/etcd.py": 3,
        "cluster/etcd/quorum_recovery.py": 2,
        "cluster/etcd/slow_members.py": 1,
        "cluster/etcd/snapshots.py": 1,
        "cluster/etcd/voters.py": 1,
        "cluster/firewall/listeners.py": 1,
        "cluster/firewall/tables.py": 2,
        "cluster/firewall/trial.py": 3,
        "cluster/health/conditions.py": 1,
        "cluster/networks/calico.py": 3,
        "cluster/networks/calico_settings.py": 1,
        "cluster/networks/flannel.py": 1,
        "cluster/networks/custom.py": 2,
        "cluster/nodes/prefetch.py": 2,
        "cluster/nodes/registration.py": 2,
        "cluster/nodes/removal.py": 1,
        "cluster/plan/restore.py": 8,
        "cluster/plan/steps.py": 2,
        "cluster/wireguard/steps.py": 3,
        "cluster/updates/draining.py": 2,
        "environment/access/cleanup.py": 3,
        "environment/backups/scheduled/requesting.py": 2,
        "environment/alerts/marks.py": 1,
        "environment/data_migration/in_clusters.py": 3,
        "environment/own_images/steps.py": 1,
        "machines/images/containerd.py": 3,
        "machines/images/cri.py": 4,
        "environment/backups/rehearsals/running.py": 1,
        "environment/backups/volumes/freezing.py": 3,
        "environment/backups/volumes/pausing.py": 1,
        "environment/backups/volumes/restore_steps.py": 1,
        "environment/steps/docker_images.py": 2,
        "environment/http_checks/from_machines.py": 1,
        "environment/http_checks/checking.py": 1,
        "workloads/docker/engine_socket.py": 1,
        "workloads/docker/handover.py": 2,
        "workloads/docker/removal.py": 1,
        "machines/directory_trees.py": 1,
        "machines/copying.py": 1,
        "machines/facts.py": 1,
        "machines/gauges.py": 2,
        "machines/host_paths.py": 1,
        "machines/kernel.py": 2,
        "machines/operating_system.py": 2,
        "machines/packages.py": 1,
        "machines/settings/applying.py": 2,
        "machines/transfer/fetching.py": 2,
        "machines/ssh/silence.py": 1,
        "machines/subdirectories.py": 1,
        "machines/unit_actions.py": 2,
        "machines/vitals.py": 1,
        # Simulated clusters have neither an ACME authority nor an ingress controller.
        "cluster/plan/host_certificates.py": 1,
        # Simulated machines have no bundles.
        "cluster/nodes/bundled_images.py": 3,
        "machines/bundle/repository.py": 1,
        # A simulated kubelet that is stopped has no containers to inspect.
        "environment/backups/volumes/consumers.py": 5,
    }


async def test_a_file_with_any_name_can_be_read(link: Connection, machine: Machine) -> None:
    machine.files.write("/etc/it's a; file]", b"\0\xff")
    assert await link.read("/etc/it's a; file]") == b"\0\xff"
    assert await link.read("/etc/it's none") is None


async def test_retiring_a_machine_removes_its_daemons(link: Connection, machine: Machine) -> None:
    units = {"etcd": "/etc/etcd/pki/ca.crt", "kubelet": "/var/lib/kubelet/config", "containerd": "/etc/kubernetes/x"}
    for name, path in units.items():
        machine.files.write(f"/etc/systemd/system/{name}.service", "[Service]\nExecStart=/usr/sbin/sshd\n")
        machine.files.write(path, b"x")
        await machine.units.start(name)
    machine.files.write("/etc/cni/net.d/10-gondolier.conflist", b"{}")
    machine.files.write("/usr/local/bin/etcd", b"stays")
    machine.files.mkdir("/etc/kubernetes/network")
    await link.run("sh -s", stdin=RETIRE)
    assert [machine.units.status(name).load for name in units] == ["not-found"] * 3
    assert not any(machine.files.exists(path) for path in (*units.values(), "/etc/cni/net.d/10-gondolier.conflist"))
    assert machine.files.exists("/usr/local/bin/etcd")


def test_the_simulator_removes_the_same_paths_as_the_retire_script() -> None:
    from core.simulator.commands import node_cleanup

    of_rules, of_their_service, of_alerts, of_wireguard, of_docker, *of_all = [
        tuple(paths.split()) for paths in re.findall(r"rm -rf (.*)", RETIRE.replace("\\\n", ""))
    ]
    units = re.search(r'units="(.*?)"', RETIRE, re.DOTALL)
    assert units is not None
    assert (*of_rules, *of_their_service) == node_cleanup._OF_RULES
    assert of_alerts == (*node_cleanup._OF_ALERTS, *node_cleanup._OF_JOBS)
    assert of_docker == node_cleanup._OF_DOCKER_NODES
    assert {path for paths in (of_wireguard, *of_all) for path in paths} == set(node_cleanup._REMOVED_PATHS)
    assert tuple(units[1].split()) == node_cleanup._UNITS


async def test_all_packages_that_the_product_needs_can_be_installed() -> None:
    gateway = gateway_state(node="g", server="", authority=b"", certificate=b"", key=b"").packages
    assert {*system.PACKAGES, *docker_host.PACKAGES, *gateway} <= AVAILABLE_PACKAGES.keys()


async def test_the_simulator_never_reads_files_of_the_product() -> None:
    sources = "".join(path.read_text() for path in sorted((PRODUCT / "simulator").rglob("*.py")))
    assert "core.machines" not in sources.replace("core.simulator", "")
