"""Functions without side effects: firewall rules, mounts, cgroups, archives, seeds, commands, sizes."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from core.providers.nspawn import (
    apt_archive,
    cgroups,
    facts,
    firewall,
    image,
    launch,
    machine,
    mounts,
    processes,
    seed,
    sizes,
)
from core.providers.nspawn.apt_archive import AptSource
from core.providers.nspawn.cgroups import Hierarchy, Limits
from core.providers.nspawn.machine_paths import MachinePaths, Record, read_record, write_record
from core.providers.nspawn.names import Names
from core.support.errors import Refusal, Trouble

NAMES = Names(Path("/srv/home"), "lab")
FACTS = facts.SharedKernelFacts(1, "cgroupfs", "/", True, True, False, False, True, "/var/cache/gondolier")
SEED = seed.Seed("kube-1", "10.77.0.11", b"PRIVATE", "ssh-ed25519 AAAA me\n", FACTS, ("192.0.2.53",))
MOUNTINFO = """\
24 1 254:0 / / rw,relatime - ext4 /dev/vda rw
30 24 0:26 / /sys/fs/cgroup rw - tmpfs tmpfs rw
31 30 0:27 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu,cpuacct
32 30 0:28 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw
33 24 0:27 / /elsewhere rw - cgroup cgroup rw,cpu,cpuacct
34 24 0:40 / /srv/with\\040space rw shared:1 - overlay overlay rw
"""


def test_every_rule_carries_the_environments_comment_and_stays_in_its_chain() -> None:
    lines = firewall.rules(NAMES, "gnd-x").splitlines()
    added = [line for line in lines if line.startswith("-A")]
    assert added
    assert all(f"-A {NAMES.chain} " in line and "--comment gondolier:lab" in line for line in added)
    assert all("gondolier:lab" in rule for _, _, rule in firewall.jump_rules(NAMES, "10.77.0.0/24"))


def test_a_chain_is_ours_by_its_rules_not_by_its_name() -> None:
    header = f"-N {NAMES.chain}\n"
    assert firewall.is_ours(NAMES, header)
    assert firewall.is_ours(NAMES, f"{header}-A {NAMES.chain} -i gnd-x -m comment --comment gondolier:lab -j ACCEPT\n")
    assert firewall.is_ours(
        NAMES, f'{header}-A {NAMES.chain} -i gnd-x -m comment --comment "gondolier:lab" -j ACCEPT\n'
    )
    assert not firewall.is_ours(NAMES, f"{header}-A {NAMES.chain} -s 192.0.2.0/24 -j DROP\n")


def test_mount_points_are_read_with_their_spaces() -> None:
    assert Path("/srv/with space") in mounts.mount_points(MOUNTINFO)


def test_every_cgroup_hierarchy_is_listed_once() -> None:
    assert cgroups.hierarchies(MOUNTINFO) == [
        Hierarchy(Path("/sys/fs/cgroup/cpu"), 1, frozenset({"rw", "cpu", "cpuacct"})),
        Hierarchy(Path("/sys/fs/cgroup/unified"), 2, frozenset()),
    ]


def test_machines_see_version_two_only_where_nothing_of_version_one_is_mounted() -> None:
    assert cgroups.visible_version(cgroups.hierarchies(MOUNTINFO)) == 1
    assert cgroups.visible_version([Hierarchy(Path("/sys/fs/cgroup"), 2, frozenset())]) == 2


def test_a_limit_without_a_controller_is_reported() -> None:
    trees = cgroups.hierarchies(MOUNTINFO)
    assert cgroups.missing_controllers(Limits(memory=1, cpus=1.0), trees[:1]) == ["memory"]
    assert cgroups.missing_controllers(Limits(), trees[:1]) == []


@pytest.mark.parametrize(
    ("capabilities", "restricted"), [("CapBnd:\t000001fffeffffff", True), ("CapBnd:\t000001ffffffffff", False)]
)
def test_a_host_without_cap_sys_resource_restricts_oom_scores(capabilities: str, restricted: bool) -> None:
    assert facts.has_capability(24, f"Name:\tx\n{capabilities}\n") is not restricted


def test_the_facts_file_is_json_of_properties() -> None:
    assert json.loads(FACTS.text())["cgroup_root"] == "/"


def test_the_host_key_and_the_login_key_are_for_root_alone() -> None:
    seed_files = seed.files(SEED)
    assert seed_files["/etc/ssh/gondolier_host_key"] == (0o600, b"PRIVATE")
    assert seed_files["/root/.ssh/authorized_keys"] == (0o600, b"ssh-ed25519 AAAA me\n")


def test_seeding_replaces_links_instead_of_following_them(tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.write_text("the host's")
    root = tmp_path / "root"
    (root / "etc").mkdir(parents=True)
    (root / "etc/resolv.conf").symlink_to(outside)
    seed.write_seed(SEED, root)
    assert outside.read_text() == "the host's"
    assert (root / "etc/resolv.conf").read_text() == "nameserver 192.0.2.53\n"
    assert (root / "root/.ssh").stat().st_mode & 0o777 == 0o700
    assert str((root / "etc/systemd/system/systemd-binfmt.service").readlink()) == "/dev/null"


def test_seeding_again_keeps_the_machine_id(tmp_path: Path) -> None:
    seed.write_seed(SEED, tmp_path)
    first = (tmp_path / "etc/machine-id").read_text()
    seed.write_seed(SEED, tmp_path)
    assert (tmp_path / "etc/machine-id").read_text() == first
    assert len(first.strip()) == 32


def test_a_stub_resolver_of_the_host_is_of_no_use_inside_a_machine() -> None:
    stub, real = "nameserver 127.0.0.53\nsearch x\n", "nameserver 192.0.2.1\nnameserver 192.0.2.2\n"
    assert seed.nameservers([stub, real]) == ("192.0.2.1", "192.0.2.2")
    assert seed.nameservers([stub]) == ()


def test_the_archive_is_the_hosts_own_with_updates_and_security() -> None:
    listed = apt_archive.parse_sources(
        "http://mirror.invalid/debian/ bookworm main\n"
        "http://mirror.invalid/debian/ bookworm contrib\n"
        "http://mirror.invalid/security/ bookworm-security main\n"
        "cdrom://disk/ bookworm main\n"
        "http://other.invalid/ trixie main\n"
    )
    archive = apt_archive.select_archive(
        listed, 'Acquire::Check-Valid-Until "false";\nDir "/";\nAcquire::http::Proxy "http://p:3142";'
    )
    assert archive.mirror == "http://mirror.invalid/debian/"
    assert archive.sources == (
        AptSource("http://mirror.invalid/debian/", "bookworm", ("main", "contrib")),
        AptSource("http://mirror.invalid/security/", "bookworm-security", ("main",)),
    )
    assert archive.proxy == "http://p:3142"
    assert "Dir" not in archive.settings
    assert "Check-Valid-Until" in archive.settings


def test_a_host_without_the_suite_needs_an_image() -> None:
    with pytest.raises(Trouble, match="no http or https source of Debian bookworm") as caught:
        apt_archive.select_archive((AptSource("http://other.invalid/", "noble", ("main",)),), "")
    assert "set `image`" in caught.value.fix


def test_a_password_in_the_archives_address_is_never_put_on_a_command_line() -> None:
    with pytest.raises(Trouble, match="contains a password") as caught:
        apt_archive.select_archive((AptSource("http://me:secret@mirror.invalid/", "bookworm", ("main",)),), "")
    assert "secret" not in str(caught.value)


def test_an_image_with_other_packages_has_another_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    first = image.image_directory(tmp_path, None)
    monkeypatch.setattr(image, "PACKAGES", (*image.PACKAGES, "bird"))
    assert image.image_directory(tmp_path, None) != first


def test_an_image_that_is_not_an_archive_is_refused(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match="neither a directory nor a tar archive"):
        image.image_directory(tmp_path, str(tmp_path / "absent.tar"))


def test_images_are_kept_where_the_environment_says(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_CACHE", "/srv/cache")
    assert image.cache_root() == Path("/srv/cache")


def test_a_machine_is_started_in_its_own_network_with_its_own_name() -> None:
    place = MachinePaths(NAMES, "kube-1", Path("/srv/home/nspawn/lab/kube-1"))
    command = launch.container_command(place, (Path("/srv/cache"), "/var/cache/gondolier"))
    assert command[:2] == ["nsenter", "--net=/srv/home/nspawn/lab/kube-1/network"]
    assert "--hostname=kube-1" in command
    assert "--bind-ro=/srv/cache:/var/cache/gondolier" in command
    assert sum(word.startswith("--bind=/srv/home/nspawn/lab/kube-1/plain/") for word in command) == 4


def test_a_record_is_read_as_it_was_written(tmp_path: Path) -> None:
    place, record = MachinePaths(NAMES, "kube-1", tmp_path), Record(2, "10.77.0.11", "/image", 1 << 30, 1.5)
    assert read_record(place) is None
    write_record(place, record)
    assert read_record(place) == record
    assert record.limits == Limits(1 << 30, 1.5)


def test_a_machine_without_processes_is_stopped() -> None:
    root = Path("/srv/home/nspawn/lab/nowhere/root")
    machine_processes = processes.find_processes({root})[root]
    assert not machine_processes.running
    assert not machine_processes.present


@pytest.mark.parametrize(
    ("text", "number"),
    [
        ("2G", 2 << 30),
        ("2Gi", 2 << 30),
        ("2GiB", 2 << 30),
        ("512m", 512 << 20),
        ("1.5G", 3 << 29),
        ("4096", 4096),
        (7, 7),
    ],
)
def test_sizes_are_read_as_people_write_them(text: str | int, number: int) -> None:
    assert sizes.memory(text) == number


@pytest.mark.parametrize("text", ["much", "", "2X", "G"])
def test_an_invalid_size_is_refused(text: str) -> None:
    with pytest.raises(Refusal, match="not an amount of memory"):
        sizes.memory(text)


def test_the_number_of_cpus_must_be_positive() -> None:
    assert sizes.cpus("1.5") == 1.5
    for bad in ("0", "-1", "some"):
        with pytest.raises(Refusal, match="number of processors"):
            sizes.cpus(bad)


async def test_a_machines_own_root_is_open_to_its_users_whatever_the_umask(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def mounted(*paths: Path) -> None:
        """Does not mount anything, as the root of an overlay has the mode of its upper directory."""

    monkeypatch.setattr(mounts, "mount_overlay", mounted)
    place = MachinePaths(NAMES, "kube-1", tmp_path / "kube-1")
    umask = os.umask(0o077)
    try:
        await machine._mount(place, Record(1, "10.77.0.11", str(tmp_path)))
    finally:
        os.umask(umask)
    assert (place.directory / "upper").stat().st_mode & 0o777 == 0o755
