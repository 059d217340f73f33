"""Applies desired states to a machine behind a real sshd, with fake programs for systemd and apt."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.engine.step import Level
from core.machines.apply_state import apply_state
from core.machines.artifacts import Artifacts
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.observed import Facts
from core.machines.packages import install
from core.machines.ssh.connection import Connection
from core.machines.state import Binary, DesiredState, Directory, File, Unit
from core.support.deadlines import Deadline
from core.support.errors import Refusal, Transient, Trouble
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.fakes import install_fakes, told, unit_state
from tests.unit.machines.programs import archive, program, publish, publish_sums, table


class Lines:
    """Records the reported lines."""

    def __init__(self) -> None:
        self.texts: list[str] = []

    def __call__(self, text: str, level: Level = "info") -> None:
        self.texts.append(text)


@pytest.fixture
def fakes(tmp_path: Path) -> Path:
    folder = tmp_path / "fakes"
    folder.mkdir()
    return folder


@pytest.fixture
async def machine(new_sshd: SshdMaker, fakes: Path) -> AsyncIterator[Connection]:
    sshd = new_sshd(PATH=install_fakes(fakes))
    connection = Connection(sshd.access())
    yield connection
    await connection.close()


@pytest.fixture
async def artifacts(tmp_path: Path) -> AsyncIterator[Artifacts]:
    cache = Artifacts(tmp_path / "cache", [f"file://{tmp_path}/mirror"], table())
    yield cache
    await cache.close()


@pytest.fixture
def lines() -> Lines:
    return Lines()


async def test_after_applying_a_state_no_differences_remain(
    machine: Connection, artifacts: Artifacts, lines: Lines, tmp_path: Path, fakes: Path
) -> None:
    publish(tmp_path / "mirror", "127.0.0.1:9/v1/amd64/kubelet", program("kubelet"))
    members = {"etcd-v1/etcd": program("etcd"), "etcd-v1/etcdctl": program("etcdctl")}
    publish_sums(tmp_path / "mirror", "127.0.0.1:9/etcd/etcd-v1-linux-amd64.tar.gz", archive(members))
    (tmp_path / "old").mkdir()
    unit_state(fakes, "app.service")
    root = f"{tmp_path}/machine"
    desired_state = DesiredState(
        directories=(Directory(f"{root}/pki", 0o700),),
        binaries=(Binary(f"{root}/bin/kubelet", "kubelet", "1"), Binary(f"{root}/bin/etcd", "etcd", "1", "etcd")),
        files=(File(f"{root}/app.conf", b"x"), File(f"{root}/pki/key", b"s3cret", 0o600, secret=True)),
        absent=(f"{tmp_path}/old",),
        units=(Unit("app.service", reads=(f"{root}/app.conf",)),),
    )
    await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert (tmp_path / "machine/bin/etcd").read_bytes() == program("etcd")
    assert (tmp_path / "machine/bin/kubelet").stat().st_mode & 0o777 == 0o755
    assert (tmp_path / "machine/pki/key").read_bytes() == b"s3cret"
    assert not (tmp_path / "old").exists()
    assert told(fakes) == ["systemctl restart app.service"]
    assert "s3cret" not in "\n".join(lines.texts)
    state = fakes / "app.service"
    state.write_text(state.read_text().replace("2026-11-23", "2036-11-23"))
    assert diff(desired_state, await gather(machine, desired_state), artifacts) == []


async def test_a_unit_that_is_up_to_date_gets_no_command(
    machine: Connection, artifacts: Artifacts, lines: Lines, tmp_path: Path, fakes: Path
) -> None:
    unit_state(fakes, "app.service")
    desired_state = DesiredState(units=(Unit("app.service"),))
    assert await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines) == []
    assert (told(fakes), lines.texts) == ([], [])


async def test_programs_are_copied_from_a_mounted_cache(
    machine: Connection, artifacts: Artifacts, lines: Lines, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    publish(tmp_path / "mirror", "127.0.0.1:9/v1/amd64/kubelet", program("kubelet"))
    monkeypatch.setattr("core.machines.transfer.installing.CACHE_ON_MACHINE", str(tmp_path / "cache"))
    desired_state = DesiredState(binaries=(Binary(f"{tmp_path}/bin/kubelet", "kubelet", "1"),))
    await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert (tmp_path / "bin/kubelet").read_bytes() == program("kubelet")
    assert lines.texts[-1] == f"m1: copied {tmp_path}/bin/kubelet (200 bytes)"


async def test_copied_programs_and_started_units_are_progress(
    machine: Connection, artifacts: Artifacts, tmp_path: Path, fakes: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    publish(tmp_path / "mirror", "127.0.0.1:9/v1/amd64/kubelet", program("kubelet"))
    monkeypatch.setattr("core.machines.transfer.installing.CACHE_ON_MACHINE", str(tmp_path / "cache"))
    unit_state(fakes, "app.service")
    binary = Binary(f"{tmp_path}/bin/kubelet", "kubelet", "1")
    desired_state = DesiredState(binaries=(binary,), units=(Unit("app.service", reads=(binary.path,)),))
    left: dict[str, float] = {}

    def slowly(text: str, level: Level = "info") -> None:
        left[text.split()[1]] = deadline.remaining

    async with Deadline(1000, lambda: 100.0 * len(left)) as deadline:
        await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, slowly)
        # Each line takes 100 s, which only progress gives back.
        assert (left["copied"], left["restarted"], deadline.remaining) == (1000, 1000, 1000)


async def test_an_artifact_that_cannot_be_verified_changes_nothing_on_the_machine(
    machine: Connection, artifacts: Artifacts, lines: Lines, tmp_path: Path
) -> None:
    publish(tmp_path / "mirror", "127.0.0.1:9/v1/amd64/kubelet", program("kubelet"), claimed="a" * 64)
    desired_state = DesiredState(
        directories=(Directory(f"{tmp_path}/new"),), binaries=(Binary(f"{tmp_path}/bin/kubelet", "kubelet", "1"),)
    )
    with pytest.raises(Refusal, match="sha256"):
        await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert not (tmp_path / "new").exists()
    assert not (tmp_path / "bin").exists()


async def test_units_stop_before_their_files_are_removed(
    machine: Connection, artifacts: Artifacts, lines: Lines, tmp_path: Path, fakes: Path
) -> None:
    data = tmp_path / "data"
    data.mkdir()
    unit_state(fakes, "app.service")
    desired_state = DesiredState(absent=(str(data),), units=(Unit("app.service", enabled=False, running=False),))
    facts = await gather(machine, desired_state)
    with pytest.raises(Trouble, match=r"app.service did not stop: its state is active"):
        await apply_state(machine, desired_state, facts, artifacts, lines)
    assert data.exists()
    unit_state(fakes, "app.service", "inactive", "dead", "enabled")
    await apply_state(machine, desired_state, facts, artifacts, lines)
    assert not data.exists()
    assert told(fakes)[-3:] == [
        "systemctl stop app.service",
        "systemctl disable --no-reload app.service",
        "systemctl daemon-reload",
    ]


async def test_a_unit_that_does_not_keep_running_is_reported_with_its_journal(
    machine: Connection, artifacts: Artifacts, lines: Lines, fakes: Path
) -> None:
    unit_state(fakes, "app.service", "activating", "auto-restart")
    desired_state = DesiredState(units=(Unit("app.service"),))
    with pytest.raises(Trouble) as caught:
        await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert caught.value.what.startswith("app.service does not keep running: its state is activating (auto-restart)")
    assert "cannot bind port 1\nexiting" in caught.value.what
    assert told(fakes)[-1] == "journalctl -u app.service -n 10 --no-pager -o cat"


async def test_a_unit_that_cannot_be_enabled_is_reported(
    machine: Connection, artifacts: Artifacts, lines: Lines, fakes: Path
) -> None:
    unit_state(fakes, "app.service", enabled="disabled")
    desired_state = DesiredState(units=(Unit("app.service"),))
    with pytest.raises(Trouble, match=r"app.service cannot be enabled"):
        await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert told(fakes) == ["systemctl enable --no-reload app.service", "systemctl daemon-reload"]


async def test_a_new_unit_file_causes_a_daemon_reload(
    machine: Connection, artifacts: Artifacts, lines: Lines, fakes: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.machines.unit_actions._UNIT_FOLDERS", (f"file {fakes}/systemd/",))
    unit_state(fakes, "app.service")
    file = File(f"{fakes}/systemd/app.service", b"[Service]\n")
    desired_state = DesiredState(files=(file,), units=(Unit("app.service", reads=(file.path,)),))
    await apply_state(machine, desired_state, await gather(machine, desired_state), artifacts, lines)
    assert told(fakes) == ["systemctl daemon-reload", "systemctl restart app.service"]


async def test_packages_are_installed_without_asking_and_lists_are_read_only_where_need_be(
    machine: Connection, lines: Lines, fakes: Path
) -> None:
    await install(machine, ["socat", "ipset"], lines)
    assert told(fakes) == ["apt-get install  socat ipset noninteractive"]
    (fakes / "apt.answers").write_text("E: Unable to locate package ebtables\n")
    await install(machine, ["ebtables"], lines)
    assert [line.split()[1] for line in told(fakes)[1:]] == ["install", "update", "install"]


async def test_a_package_that_would_remove_others_is_refused(machine: Connection, lines: Lines, fakes: Path) -> None:
    (fakes / "apt-get").write_text(f"#!/bin/sh\ncase $* in *--no-remove*) cat {fakes}/conflict; exit 100 ;; esac\n")
    (fakes / "conflict").write_text(
        "The following packages will be REMOVED:\n  containerd.io docker-ce\n  docker-ce-cli\n"
        "The following NEW packages will be installed:\n  docker.io\n"
        "E: Packages need to be removed but remove is disabled.\n"
    )
    with pytest.raises(Refusal, match=r"without removing containerd.io, docker-ce, docker-ce-cli – use another"):
        await install(machine, ["docker.io"], lines)


async def test_an_unknown_package_is_reported_with_apts_message(machine: Connection, lines: Lines, fakes: Path) -> None:
    (fakes / "apt.answers").write_text("E: Unable to locate package nope\n\nE: Unable to locate package nope\n")
    with pytest.raises(Trouble, match=r"m1: nope cannot be installed: E: Unable to locate package nope") as caught:
        await install(machine, ["nope"], lines)
    assert not isinstance(caught.value, Transient)


async def test_a_failed_update_of_package_lists_is_retried_once(machine: Connection, lines: Lines, fakes: Path) -> None:
    failed = "E: Failed to fetch http://deb"
    (fakes / "apt.answers").write_text(f"E: Unable to locate package x1\n{failed}\n{failed}\n")
    with pytest.raises(Transient, match="Failed to fetch"):
        await install(machine, ["x1"], lines)
    assert [line.split()[1] for line in told(fakes)] == ["install", "update", "update"]


async def test_names_that_do_not_resolve_are_named_as_the_cause(machine: Connection, lines: Lines, fakes: Path) -> None:
    unknown, warning = "E: Unable to locate package x1", "W: Failed to fetch  Temporary failure resolving 'deb'"
    (fakes / "apt.answers").write_text(f"{unknown}\n{warning}\n{unknown}\n")
    with pytest.raises(Transient, match=r"(?s)names do not resolve.*resolving 'deb'.*`provider.nameservers`"):
        await install(machine, ["x1"], lines)


@pytest.mark.parametrize("name", ["-o=Evil", "a b", "x;y", ""])
async def test_invalid_package_names_are_refused(machine: Connection, lines: Lines, name: str) -> None:
    with pytest.raises(Trouble, match="is not a valid package name"):
        await install(machine, [name], lines)


async def test_a_setting_rejected_by_the_kernel_is_reported(
    machine: Connection, artifacts: Artifacts, lines: Lines
) -> None:
    desired_state = DesiredState(sysctls={"kernel.no_such_setting": "1"})
    with pytest.raises(Trouble, match=r"the kernel rejected a setting: .*no_such_setting"):
        await apply_state(machine, desired_state, Facts(arch="x86_64"), artifacts, lines)
