"""Real machines on this host: they answer SSH, survive interruptions, are isolated, and leave nothing behind."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import subprocess
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.providers.nspawn import cgroups, facts, image, mounts
from core.support.errors import Refusal, Trouble
from core.support.programs import run
from tests.machines.nspawn_box import Box, traces, why_not

pytestmark = [
    pytest.mark.machines,
    pytest.mark.timeout(900),
    pytest.mark.skipif(bool(why_not()), reason=why_not() or "can"),
]

HERE = Path(__file__).resolve().parent


@pytest.fixture
async def box(tmp_path: Path) -> AsyncIterator[Box]:
    environment = Box(tmp_path)
    yield environment
    await environment.cloud().remove_all(environment.report)


async def test_preflight_passes_and_leaves_no_files(box: Box) -> None:
    before = traces(box.home, box.names.mark)
    assert await box.cloud().preflight([box.spec("kube-1")]) == []
    assert traces(box.home, box.names.mark)["files"] == before["files"]


async def test_preflight_refuses_a_subnet_that_another_environment_has(box: Box) -> None:
    await box.cloud().create(box.spec("kube-1"), box.report)
    other = Box(box.home, environment="other", subnet=box.subnet)
    obstacles = [obstacle.what for obstacle in await other.cloud().preflight([])]
    assert any(f"environment {box.environment}" in obstacle_text for obstacle_text in obstacles), obstacles
    assert any(f"on {box.names.bridge}" in obstacle_text for obstacle_text in obstacles), obstacles


async def test_a_machine_answers_ssh_with_the_pinned_key_under_its_own_name(box: Box) -> None:
    machine = await box.cloud().create(box.spec("kube-1"), box.report)
    assert machine.status == "running"
    assert await box.ssh(machine, "hostname; systemctl is-system-running --wait; systemctl --failed --no-legend") == (
        "kube-1\nrunning"
    )


async def test_a_strict_umask_on_the_host_does_not_affect_the_machine(box: Box) -> None:
    umask = os.umask(0o077)
    try:
        machine = await box.cloud().create(box.spec("kube-1"), box.report)
    finally:
        os.umask(umask)
    nobody = "setpriv --reuid=65534 --regid=65534 --clear-groups"
    assert await box.ssh(machine, f"{nobody} stat -Lc '%a %n' / /var /etc/hosts") == "755 /\n755 /var\n644 /etc/hosts"


async def test_a_requested_address_is_assigned_and_others_are_sequential(box: Box) -> None:
    cloud, prefix = box.cloud(), box.subnet.removesuffix(".0/24")
    first, requested = await asyncio.gather(
        cloud.create(box.spec("kube-1"), box.report),
        cloud.create(box.spec("kube-2", address=f"{prefix}.77"), box.report),
    )
    assert (first.address, requested.address) == (f"{prefix}.11", f"{prefix}.77")
    assert await box.ssh(first, f"ping -c 1 -W 5 -q {requested.address} > /dev/null && echo reached") == "reached"
    with pytest.raises(Refusal, match="cannot be the address"):
        await cloud.create(box.spec("kube-3", address=f"{prefix}.1"), box.report)


async def test_a_bridge_of_somebody_else_is_neither_used_nor_removed(box: Box) -> None:
    foreign_bridge = f"br-{box.environment}"[:15]
    await run("ip", "link", "add", foreign_bridge, "type", "bridge")
    try:
        cloud = box.cloud(bridge=foreign_bridge)
        assert f"the interface {foreign_bridge} already exists" in str(await cloud.preflight([box.spec("kube-1")]))
        with pytest.raises(Refusal, match="does not belong to environment"):
            await cloud.create(box.spec("kube-1"), box.report)
        await cloud.remove_all(box.report)
        assert "ifalias" not in (await run("ip", "-json", "link", "show", "dev", foreign_bridge)).stdout
    finally:
        await run("ip", "link", "delete", foreign_bridge)


async def test_a_machine_can_do_what_kubernetes_needs(box: Box) -> None:
    artifacts = box.home / "artifacts"
    artifacts.mkdir()
    (artifacts / "a").write_text("artifact")
    machine = await box.cloud(artifacts=artifacts).create(box.spec("kube-1"), box.report)
    script = (HERE / "abilities.sh").read_text()
    assert await box.ssh(machine, f"sh -s <<'END'\n{script}\nEND") == "everything works"
    assert await box.ssh(machine, "cat /var/cache/gondolier/a") == "artifact"
    machine_facts = json.loads(await box.ssh(machine, f"cat {facts.PATH}"))
    assert machine_facts["shared_disk"]
    assert machine_facts["artifact_cache"] == "/var/cache/gondolier"
    assert machine_facts["cgroup_driver"] in ("cgroupfs", "systemd")


@pytest.mark.skipif(
    bool(cgroups.missing_controllers(cgroups.Limits(memory=1))), reason="not applicable: no memory cgroup controller"
)
async def test_memory_is_limited_by_the_provider_or_the_machine(box: Box) -> None:
    cloud = box.cloud(memory="3G")
    await asyncio.gather(
        cloud.create(box.spec("kube-1"), box.report), cloud.create(box.spec("kube-2", memory="1G"), box.report)
    )
    assert _memory_limit(box, "kube-1") == 3 << 30
    assert _memory_limit(box, "kube-2") == 1 << 30


async def test_each_machine_sees_a_control_group_tree_of_its_own(box: Box) -> None:
    cloud = box.cloud()
    first, second = await asyncio.gather(
        cloud.create(box.spec("kube-1"), box.report), cloud.create(box.spec("kube-2"), box.report)
    )
    tree = "$(test -d /sys/fs/cgroup/memory && echo /sys/fs/cgroup/memory || echo /sys/fs/cgroup)"
    await box.ssh(first, f"mkdir {tree}/kubepods")
    assert "kubepods" in await box.ssh(first, f"ls {tree}")
    assert "kubepods" not in await box.ssh(second, f"ls {tree}")


async def test_a_machine_keeps_files_and_address_over_reboot_stop_and_start(box: Box) -> None:
    cloud = box.cloud()
    machine = await cloud.create(box.spec("kube-1"), box.report)
    first = await box.ssh(machine, "echo kept > /srv/file; sync; cat /proc/sys/kernel/random/boot_id")
    await cloud.stop("kube-1", box.report)
    assert (await cloud.machines())["kube-1"].status == "stopped"
    started = await cloud.start("kube-1", box.report)
    assert (started.status, started.address) == ("running", machine.address)
    second = await box.ssh(started, "cat /proc/sys/kernel/random/boot_id; cat /srv/file")
    assert second.endswith("kept")
    assert not second.startswith(first)


async def test_a_machine_that_reboots_itself_comes_back_without_its_cgroups(box: Box) -> None:
    machine = await box.cloud().create(box.spec("kube-1"), box.report)
    first = await box.ssh(machine, "cat /proc/sys/kernel/random/boot_id")
    await box.ssh(machine, "mkdir -p $(ls -d /sys/fs/cgroup/memory || echo /sys/fs/cgroup)/kubepods/pod")
    # The connection ends with the reboot; the boot id is compared afterwards.
    with pytest.raises(AssertionError):
        await box.ssh(machine, "systemctl reboot; sleep 60")
    assert await box.ssh(machine, "cat /proc/sys/kernel/random/boot_id") != first
    assert await box.ssh(machine, "find /sys/fs/cgroup -name kubepods") == ""


async def test_a_machine_outlives_the_process_that_made_it(box: Box) -> None:
    _maker(box, "nothing")
    machine = (await box.cloud().machines())["kube-1"]
    assert machine.status == "running"
    assert await box.ssh(machine, "hostname") == "kube-1"


@pytest.mark.parametrize(
    "moment",
    [
        "state.write",
        "network.ensure_bridge",
        "firewall.ensure",
        "mounts.mount_overlay",
        "seed.write_seed",
        "machine.prepare",
        "network.attach",
        "network.ensure_link",
        "cgroups.prepare",
        "launch.launch",
    ],
)
async def test_a_creation_killed_at_any_moment_is_completed_by_the_next(box: Box, moment: str) -> None:
    assert _maker(box, moment) == -signal.SIGKILL
    machine = await box.cloud().create(box.spec("kube-1"), box.report)
    assert await box.ssh(machine, "systemctl is-system-running --wait") == "running"
    assert list(await box.cloud().machines()) == ["kube-1"]


@pytest.mark.parametrize(
    "moment", ["network.remove_link", "mounts.unmount_beneath", "machine.destroy", "firewall.remove"]
)
async def test_a_removal_killed_at_any_moment_is_completed_by_the_next(box: Box, moment: str) -> None:
    await box.cloud().create(box.spec("kube-1"), box.report)
    assert _maker(box, moment, "remove") == -signal.SIGKILL
    await box.cloud().remove_all(box.report)
    left = traces(box.home, box.names.mark)
    marks = (box.names.mark, str(box.home / "nspawn"))
    assert not [line for lines in left.values() for line in lines if any(word in line for word in marks)]


async def test_a_machine_of_an_older_generation_is_replaced(box: Box) -> None:
    cloud = box.cloud()
    machine = await cloud.create(box.spec("kube-1"), box.report)
    await box.ssh(machine, "touch /srv/old")
    fresh = await cloud.create(box.spec("kube-1", generation=2), box.report)
    assert await box.ssh(fresh, "ls /srv") == ""
    assert fresh.address == machine.address


async def test_environments_live_side_by_side_and_end_alone(box: Box, tmp_path_factory: pytest.TempPathFactory) -> None:
    other = Box(tmp_path_factory.mktemp("other"), environment=box.environment)
    machine, neighbour = await asyncio.gather(
        box.cloud().create(box.spec("kube-1"), box.report), other.cloud().create(other.spec("kube-1"), other.report)
    )
    assert machine.address != neighbour.address
    await other.cloud().remove_all(other.report)
    assert await box.ssh(machine, "hostname") == "kube-1"
    left = traces(other.home, other.names.mark)
    assert not [
        line for kind in ("mounts", "links", "rules", "cgroups") for line in left[kind] if other.names.mark in line
    ]


async def test_deleting_a_machine_that_is_gone_succeeds_and_makes_nothing(box: Box) -> None:
    before = traces(box.home, box.names.mark)["files"]
    await box.cloud().delete("kube-9", box.report)
    assert traces(box.home, box.names.mark)["files"] == before


async def test_an_image_without_init_is_refused(box: Box) -> None:
    root = box.home / "image"
    root.mkdir()
    with pytest.raises(Refusal, match="has no /sbin/init"):
        await box.cloud(image=str(root)).create(box.spec("kube-1"), box.report)


async def test_an_image_archive_is_unpacked_once_for_concurrent_environments(
    box: Box, tmp_path_factory: pytest.TempPathFactory
) -> None:
    cache, archive = box.home / "cache", box.home / "root.tar"
    base = await image.ensure(image.cache_root(), None, box.report)
    await run("tar", "--numeric-owner", "-cf", str(archive), "-C", str(base), ".")
    other = Box(tmp_path_factory.mktemp("other"))
    try:
        machine, _ = await asyncio.gather(
            *(
                owner.cloud(image=str(archive), cache=cache).create(owner.spec("kube-1"), owner.report)
                for owner in (box, other)
            )
        )
        assert await box.ssh(machine, "hostname") == "kube-1"
    finally:
        await other.cloud().remove_all(other.report)
    assert sum("unpacking" in text for text in (*box.messages, *other.messages)) == 1


async def test_a_machine_that_fails_to_boot_is_reported_with_its_output(box: Box) -> None:
    root = box.home / "image"
    for path in ("sbin/init", "usr/sbin/sshd", "etc/os-release", "usr/bin/x"):
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text("ID=none\n")
    with pytest.raises(Trouble, match=r"kube-1 stopped during its start: .*init"):
        await box.cloud(image=str(root)).create(box.spec("kube-1"), box.report)


def test_a_tree_with_something_mounted_in_it_is_never_removed(tmp_path: Path) -> None:
    tree = tmp_path / "tree"
    (tree / "inner").mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", str(tree / "inner")], check=True)
    try:
        with pytest.raises(Trouble, match="is mounted"):
            asyncio.run(mounts.remove_tree(tree))
        assert tree.is_dir()
    finally:
        subprocess.run(["umount", str(tree / "inner")], check=True)


def test_destroy_leaves_nothing_behind(tmp_path: Path) -> None:
    """Compares traces in separate mount and network namespaces, so that other activity on this host does not matter.

    On a host with systemd, machines run in its namespaces, and the host itself is compared.
    """
    private = [] if cgroups.under_systemd() else ["unshare", "--net", "--mount", "--propagation", "private"]
    box = Box(tmp_path)
    process = subprocess.run([*private, sys.executable, "-m", "tests.machines.nspawn_life", str(tmp_path), box.subnet],
                          cwd=HERE.parents[1], check=False, capture_output=True, text=True)  # fmt: skip
    assert process.returncode == 0, process.stdout + process.stderr
    snapshots = json.loads(process.stdout)
    assert snapshots["reached"]
    assert snapshots["between"]["mounts"] != snapshots["before"]["mounts"]
    assert snapshots["between"]["rules"] != snapshots["before"]["rules"]
    assert snapshots["between"]["cgroups"] or not snapshots["own_cgroups"]
    left = {
        kind: [line for line in lines if line not in snapshots["before"][kind]]
        for kind, lines in snapshots["after"].items()
    }
    assert not any(left.values()), left


def _memory_limit(box: Box, name: str) -> int:
    """The limit in the kernel of this host."""
    if cgroups.under_systemd() and cgroups.visible_version() == 2:
        unit = f"{box.names.machine_id(name)}.service"
        completed = subprocess.run(
            ["systemctl", "show", "-P", "MemoryMax", unit], check=True, capture_output=True, text=True
        )
        return int(completed.stdout)
    groups = [tree.root / box.names.cgroup / name for tree in cgroups.hierarchies()]
    files = [group / file for group in groups for file in ("memory.limit_in_bytes", "memory.max")]
    return int(next(file for file in files if file.exists()).read_text())


def _maker(box: Box, moment: str, task: str = "create") -> int:
    """Create (or remove) in a separate process that is killed right after `moment`; returns its exit status."""
    arguments = [str(box.home), box.environment, box.subnet, moment, task]
    command = [sys.executable, "-m", "tests.machines.nspawn_maker", *arguments]
    return subprocess.run(command, cwd=HERE.parents[1], env={**os.environ}, check=False).returncode
