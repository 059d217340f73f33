"""Facts, gathered from this computer through sshd, and from recorded output of systemd."""

from __future__ import annotations

import asyncio
import hashlib
import os
import platform
import subprocess
import time
from collections.abc import Iterable
from pathlib import Path

import pytest

from core.machines.facts import gather, gather_host
from core.machines.facts_parser import parse_facts, parse_host_facts, requests, sysctl_path
from core.machines.observed import UnitFact
from core.machines.scripts import script
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.state import Binary, DesiredState, Directory, File, Unit, combine
from core.support.errors import Trouble
from core.support.programs import Completed
from tests.unit.machines.conftest import SshdMaker

RECORDED = """\
clock\t1795433000.5
arch\tx86_64
sysctl\tnet/ipv4/tcp_rmem\tyes\t4096 131072 6291456
path\tf\t644\troot\troot\t9\t1795432000.2500000000\t/etc/app.conf
aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa  /etc/app.conf
content\t/etc/app.conf\tcG9ydCA9IDIK
package\thaproxy\tii \t2.6.12-1+deb12u2
package\tsocat\thi \t1.7.4.4-2
package\tipset\trc \t7.17-1
kept-sysctl\tnet.ipv4.tcp_rmem\t4096 131072 6291456
kept-module\toverlay
units
ActiveEnterTimestamp=Mon 2026-11-23 11:40:01.500000 UTC
StateChangeTimestamp=Mon 2026-11-23 11:40:02.000000 UTC
ExecMainStartTimestamp=Mon 2026-11-23 11:40:00.250000 UTC
Id=etcd.service
LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=enabled
NeedDaemonReload=yes

ActiveEnterTimestamp=
StateChangeTimestamp=
ExecMainStartTimestamp=n/a
Id=nonesuch.service
LoadState=not-found
ActiveState=inactive
SubState=dead
UnitFileState=
NeedDaemonReload=no
"""

DESIRED = DesiredState(
    packages=("haproxy", "socat", "ipset"),
    sysctls={"net.ipv4.tcp_rmem": "4096 131072 6291456"},
    files=(File("/etc/app.conf", b"port = 1\n"),),
    units=(Unit("etcd.service"), Unit("nonesuch.service")),
)


def test_recorded_answers_become_facts() -> None:
    facts = parse_facts(DESIRED, RECORDED)
    app = facts.paths["/etc/app.conf"]
    assert (app.kind, app.mode, app.sha256, app.content) == ("file", 0o644, "a" * 64, b"port = 2\n")
    assert app.changed == 1795432000.25
    assert facts.packages == {"haproxy": "2.6.12-1+deb12u2", "socat": "1.7.4.4-2"}
    assert facts.sysctls["net.ipv4.tcp_rmem"].value == facts.boot_sysctls["net.ipv4.tcp_rmem"]
    assert facts.boot_modules == {"overlay"}
    assert (facts.clock, facts.arch) == (1795433000.5, "x86_64")


def test_a_unit_is_started_when_its_main_process_was() -> None:
    facts = parse_facts(DESIRED, RECORDED)
    assert facts.units["etcd.service"] == UnitFact(
        "loaded", "active", "running", "enabled", started=1795434000.25, settled=1795434002.0, needs_reload=True
    )
    assert facts.units["nonesuch.service"] == UnitFact()


@pytest.mark.parametrize("answer", ["", "Welcome to my machine\n", RECORDED.partition("\nunits\n")[0]])
def test_malformed_output_is_an_error(answer: str) -> None:
    with pytest.raises(ValueError, match=r"clock|shorter"):
        parse_facts(DESIRED, answer)


def test_the_content_of_secret_files_is_never_requested() -> None:
    desired_state = DesiredState(files=(File("/etc/key", b"s3cret", secret=True), File("/etc/big", b"x" * 70_000)))
    assert list(requests(desired_state)) == ["path /etc/big", "path /etc/key"]


@pytest.mark.parametrize(
    ("key", "path"),
    [("net.ipv4.ip_forward", "net/ipv4/ip_forward"), ("net/ipv4/conf/eth0.5/mtu", "net/ipv4/conf/eth0.5/mtu")],
)
def test_a_kernel_settings_key_has_a_path(key: str, path: str) -> None:
    assert sysctl_path(key) == path


async def test_paths_of_a_real_machine_are_seen_in_one_command(connections: Connections, tmp_path: Path) -> None:
    content = os.urandom(1_500_000)
    (tmp_path / "big").write_bytes(content)
    (tmp_path / "right").write_bytes(b"same")
    (tmp_path / "wrong name").write_bytes(b"before")
    (tmp_path / "link").symlink_to("right")
    (tmp_path / "tree/deep").mkdir(parents=True)
    (tmp_path / "tree/deep/leaf").write_bytes(b"leaf")
    desired_state = DesiredState(
        directories=(Directory(f"{tmp_path}/tree"),),
        binaries=(Binary(f"{tmp_path}/tree", "x", "1", "bin/"),),
        files=(
            File(f"{tmp_path}/right", b"same"),
            File(f"{tmp_path}/wrong name", b"after"),
            File(f"{tmp_path}/no", b""),
        ),
        absent=(f"{tmp_path}/big", f"{tmp_path}/link"),
    )
    facts = await gather(await connections.get("m1"), desired_state)
    names = {Path(path).name: fact for path, fact in facts.paths.items()}
    assert set(names) == {"big", "right", "wrong name", "link", "tree", "deep", "leaf"}
    assert names["big"].sha256 == hashlib.sha256(content).hexdigest()
    assert names["leaf"].sha256 == hashlib.sha256(b"leaf").hexdigest()
    assert (names["link"].kind, names["tree"].kind) == ("link", "directory")
    assert (names["wrong name"].content, names["right"].content) == (b"before", None)
    assert names["right"].changed == pytest.approx((tmp_path / "right").stat().st_ctime, abs=1e-3)
    assert abs(facts.clock - time.time()) < 60


@pytest.mark.parametrize("missing", ["nothing", "openssl"])
async def test_a_backslash_in_a_name_is_written_and_seen(new_sshd: SshdMaker, tmp_path: Path, missing: str) -> None:
    (programs := tmp_path / "bin").mkdir()
    for program in Path("/usr/bin").iterdir():
        if program.name != missing:
            (programs / program.name).symlink_to(program)
    machine, file = Connection(new_sshd(PATH=str(programs)).access()), File(rf"{tmp_path}/a\x2db.mount", b"before")
    await machine.put(file)
    [fact] = (await gather(machine, DesiredState(files=(File(file.path, b"after"),)))).paths.values()
    await machine.close()
    assert (fact.content, fact.sha256) == (b"before", hashlib.sha256(b"before").hexdigest())


async def test_kernel_settings_and_packages_of_a_real_machine(connections: Connections) -> None:
    desired_state = DesiredState(
        packages=("coreutils", "no-such-package"),
        sysctls={"net.ipv4.tcp_rmem": "1", "no.such": "1", "kernel.ostype": "x"},
    )
    facts = await gather(await connections.get("m1"), desired_state)
    assert facts.sysctls["net.ipv4.tcp_rmem"].value == " ".join(Path("/proc/sys/net/ipv4/tcp_rmem").read_text().split())
    assert (facts.sysctls["kernel.ostype"].value, facts.sysctls["kernel.ostype"].writable) == ("Linux", False)
    assert "no.such" not in facts.sysctls
    assert list(facts.packages) == ["coreutils"]
    assert facts.arch == platform.machine()


async def test_gathering_needs_one_command(connections: Connections, monkeypatch: pytest.MonkeyPatch) -> None:
    machine = await connections.get("m1")
    reported: list[str] = []
    feed = machine.feed

    async def counted(command: str, *rest: object, **options: object) -> object:
        reported.append(command)
        return await feed(command, *rest, **options)

    monkeypatch.setattr(machine, "feed", counted)
    await gather(machine, DesiredState(packages=("coreutils",), files=(File("/etc/hosts", b""),)))
    assert len(reported) == 1


async def test_simultaneous_requests_for_facts_are_combined(
    connections: Connections, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    machine = await connections.get("m1")
    sent_requests: list[str] = []
    feed = machine.feed

    async def counted(command: str, pieces: Iterable[bytes], *, timeout: float = 60) -> Completed:
        request_chunks = list(pieces)
        sent_requests.append(b"".join(request_chunks).decode())
        return await feed(command, request_chunks, timeout=timeout)

    monkeypatch.setattr(machine, "feed", counted)
    path = tmp_path / "shared"
    path.write_bytes(b"found")
    states = (
        DesiredState(files=(File(str(path), b"found"),), sysctls={"net.ipv4.tcp_rmem": "1"}),
        DesiredState(absent=(str(path),), sysctls={"net/ipv4/tcp_rmem": "1"}, packages=("coreutils",)),
    )
    first_state, second_state = states
    first, second, host = await asyncio.gather(
        gather(machine, first_state), gather(machine, second_state), gather_host(machine)
    )
    assert len(sent_requests) == 1
    assert host.kernel == platform.release()
    assert sent_requests[0].count(f"path {path}\n") == 1
    assert first.paths[str(path)].sha256 == second.paths[str(path)].sha256 == hashlib.sha256(b"found").hexdigest()
    assert first.sysctls["net.ipv4.tcp_rmem"] == second.sysctls["net/ipv4/tcp_rmem"]
    assert "coreutils" in second.packages


def test_combined_states_keep_all_reads() -> None:
    first = DesiredState(packages=("socat",), units=(Unit("etcd.service", reads=("/etc/a",)),))
    two = DesiredState(packages=("socat", "ipset"), units=(Unit("x.service"), Unit("etcd.service", reads=("/etc/b",))))
    assert combine([first]) == first
    assert list(requests(combine([first, two]))) == [
        "path /etc/a",
        "path /etc/b",
        "unit etcd.service",
        "unit x.service",
        "package socat",
        "package ipset",
    ]


async def test_a_machine_without_systemd_is_reported(connections: Connections) -> None:
    if Path("/run/systemd/system").exists():
        pytest.skip("not applicable: this computer has systemd as init")
    with pytest.raises(Trouble, match="m1: its facts cannot be read"):
        await gather(await connections.get("m1"), DesiredState(units=(Unit("x.service"),)))


async def test_the_facts_about_this_computer(connections: Connections) -> None:
    host = await gather_host(await connections.get("m1"))
    assert (host.arch, host.kernel, host.hostname) == (platform.machine(), platform.release(), platform.node())
    assert host.boot_id == Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    assert host.processors == os.cpu_count()
    assert host.free_root > 0
    assert host.memory > 1 << 28
    assert "127.0.0.53" not in host.nameservers
    interfaces = [
        line.split()[0] for line in Path("/proc/net/route").read_text().splitlines()[1:] if "\t00000000\t" in line
    ]
    assert host.mtu == (int(Path(f"/sys/class/net/{interfaces[0]}/mtu").read_text()) if interfaces else 0)
    assert host.interface == (interfaces[0] if interfaces else "")


_ELSEWHERE = """
mount -t tmpfs none /run
mkdir -p /run/systemd/resolve
printf '%s' "$2" >/run/systemd/resolve/resolv.conf
[ -n "$2" ] || rm /run/systemd/resolve/resolv.conf
printf '%s' "$1" >/run/own
mount --bind /run/own /etc/resolv.conf
echo host | sh -c "$3"
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for a file system of its own")
@pytest.mark.parametrize(
    ("stub_config", "behind", "expected"),
    [
        ("nameserver 10.0.0.1\nnameserver\t10.0.0.2\n", "", ("/etc/resolv.conf", "10.0.0.1", "10.0.0.2")),
        ("nameserver 10.0.0.1\n", "nameserver 10.0.0.9\n", ("/etc/resolv.conf", "10.0.0.1")),
        ("nameserver 127.0.0.53\n", "nameserver 10.0.0.9\n", ("/run/systemd/resolve/resolv.conf", "10.0.0.9")),
        ("nameserver 127.0.0.1\n", "", ("/etc/resolv.conf", "127.0.0.1")),
    ],
)
def test_the_servers_behind_systemds_own_resolver_are_found(
    stub_config: str, behind: str, expected: tuple[str, ...]
) -> None:
    apart = ("unshare", "--mount", "--propagation", "private", "sh", "-ec", _ELSEWHERE, "sh")
    completed = subprocess.run(
        [*apart, stub_config, behind, script("facts.sh")], capture_output=True, text=True, check=True
    )
    host = parse_host_facts(completed.stdout)
    assert (host.resolv_conf, *host.nameservers) == expected


def test_the_providers_data_on_a_machine_is_part_of_its_facts() -> None:
    host_rows = {
        "kernel": "6.1", "hostname": "n", "machine-id": "m", "boot-id": "b", "uptime": "9.5", "processors": "2",
        "memory": "1024", "free./": "10", "free./var/lib": "20", "cgroup": "cgroup2fs", "mtu": "1450",
        "machine": "eyJjZ3JvdXBfcm9vdCI6ICIvbjEifQ==",
    }  # fmt: skip
    lines = ["clock\t1.5", "arch\taarch64", *(f"host\t{key}\t{value}" for key, value in host_rows.items())]
    lines += ["host\tnameserver\t10.0.0.1", "host\tnameserver\t10.0.0.2"]
    host = parse_host_facts("\n".join(lines))
    assert (host.machine, host.nameservers, host.cgroup_v1) == ({"cgroup_root": "/n1"}, ("10.0.0.1", "10.0.0.2"), False)
    assert host.mtu == 1450
    assert (host.free_root, host.free_var_lib, host.memory) == (10240, 20480, 1 << 20)


HOST = "".join(
    f"host\t{key}\t1\n"
    for key in "kernel hostname machine-id boot-id uptime processors memory free./ free./var/lib cgroup".split()  # noqa: SIM905
)
IPV6 = """\
host\tipv6\t00000000000000000000000000000001 01 80 10 80       lo
host\tipv6\t20010db8000900000000000000000001 03 40 00 80  docker0
host\tipv6\t20010db8000000001111222233334444 02 40 00 01     eth0
host\tipv6\t20010db8000500000000000000000007 02 40 00 20     eth0
host\tipv6\tfd000000000000000000000000000007 02 40 00 80     eth0
host\tipv6\t20010db8000000000000000000000007 02 40 00 00     eth0
host\tipv6\tfe800000000000000000000000000007 02 40 20 80     eth0
host\tipv6-route\tlo
"""


@pytest.mark.parametrize(("route", "addresses"), [("eth0", ("2001:db8::7", "2001:db8:9::1")), ("lo", ())])
def test_only_lasting_global_addresses_with_a_way_out_are_for_dns(route: str, addresses: tuple[str, ...]) -> None:
    output = f"clock\t1\narch\tx86_64\n{HOST}{IPV6}host\tipv6-route\t{route}\n"
    assert parse_host_facts(output).ipv6 == addresses
