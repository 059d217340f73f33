"""Programs cross the uplink once, and compressed if it is slow, with a real sshd, gzip and socat.

The machines share this computer's files, so each has a directory, and a loopback address for its peers.
"""

from __future__ import annotations

import asyncio
import os
import shutil
import socket
from contextlib import aclosing
from dataclasses import dataclass, field, replace
from itertools import count, repeat
from pathlib import Path
from unittest.mock import patch

import pytest

from core.engine.metering import Meter
from core.engine.report_context import reporting_to
from core.engine.step import Level
from core.machines import facts
from core.machines.artifacts import Program
from core.machines.ssh.connections import Connections
from core.machines.ssh.line_speed import LineSpeed
from core.machines.ssh.shared import UploadQueue
from core.machines.state import Binary, DesiredState
from core.machines.transfer.compression import compressed_path
from core.machines.transfer.fetching import PORT, offer_command
from core.machines.transfer.installing import install_programs
from core.support.errors import Trouble
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.programs import sha256
from tests.unit.machines.temporary_user import PASSWORD, TemporaryUser

pytestmark = pytest.mark.skipif(not shutil.which("socat"), reason="needs socat")

CONTENT = b"".join(b"%d bottles\n" % number for number in range(400_000))
"""More than one block of compression."""


def address(number: int) -> str:
    """An address that no other process of the tests uses."""
    return f"127.{128 + os.getpid() // 256 % 100}.{os.getpid() % 256}.{number}"


@dataclass
class Site:
    """Machines m1 to m4 of one group, behind a line that counts as slow."""

    folder: Path
    connections: Connections
    lines: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        (self.folder / "kubelet").write_bytes(CONTENT)
        self.connections.shared.speed.is_slow = True
        for number in range(1, 5):
            self.connections.introduce("alpha", f"m{number}", address(number))

    def report(self, text: str, level: Level = "info") -> None:
        self.lines.append(text)

    def path(self, machine: str) -> Path:
        return self.folder / machine / "my bin/kubelet"

    async def install(self, *machines: str) -> None:
        await asyncio.gather(*map(self._install, machines))
        for machine in machines:
            assert self.path(machine).read_bytes() == CONTENT
            assert [(file.name, file.stat().st_mode & 0o777) for file in self.path(machine).parent.iterdir()] == [
                ("kubelet", 0o755)
            ]

    async def _install(self, machine: str) -> None:
        program = Program(str(self.path(machine)), self.folder / "kubelet", "absent", len(CONTENT), sha256(CONTENT))
        await install_programs(await self.connections.get(machine), {program: "kubelet"}, self.folder, self.report)

    def count(self, text: str) -> int:
        return sum(text in line for line in self.lines)


@pytest.fixture
def site(tmp_path: Path, connections: Connections) -> Site:
    return Site(tmp_path, connections)


def is_listening(number: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address(number), PORT)) == 0


async def test_one_compressed_copy_serves_all_machines_and_nothing_listens_afterwards(site: Site) -> None:
    await site.install("m1", "m2", "m3", "m4")
    assert (site.count("uploaded"), site.count("fetched"), len(site.lines)) == (1, 3, 4)
    assert compressed_path(site.folder, sha256(CONTENT)).stat().st_size < len(CONTENT) / 4
    assert not any(is_listening(number) for number in range(1, 5))


@pytest.mark.parametrize(("seconds", "is_compressed"), [(0, False), (1, True)])
async def test_only_a_line_that_turns_out_slow_gets_a_compressed_copy(
    site: Site, seconds: int, is_compressed: bool
) -> None:
    site.connections.shared = replace(site.connections.shared, speed=LineSpeed(count(0, seconds).__next__))
    await site.install("m1")
    assert compressed_path(site.folder, sha256(CONTENT)).exists() == is_compressed


def test_a_fast_line_outlasts_a_busy_moment_and_each_verdict_is_revised() -> None:
    now = 0.0
    speed = LineSpeed(lambda: now)
    upload = speed.measuring(repeat(bytes(250_000)), fast=20e6)
    for rate, seconds, is_slow in ((1, 5, True), (50, 2, False), (1, 5, False), (10, 7, True)):
        for _ in range(rate * seconds * 4):
            next(upload)
            now += 0.25 / rate
        assert speed.is_slow == is_slow


@pytest.mark.parametrize(("seconds", "is_slow"), [(5, True), (20, False)])
def test_compression_ends_when_it_takes_longer_than_sending_would(seconds: int, is_slow: bool) -> None:
    now = 0
    speed = LineSpeed(lambda: now)
    for _ in speed.measuring(repeat(bytes(1_000_000), 8), fast=20e6):
        now += 1
    with speed.compressing(10_000_000):
        now += seconds
    assert speed.is_slow == is_slow


async def test_a_probe_reads_a_placed_program_only_after_it_has_changed(site: Site) -> None:
    await site.install("m1", "m2")
    for machine in ("m1", "m2"):
        connection, path = await site.connections.get(machine), str(site.path(machine))
        state = DesiredState(binaries=(Binary(path, "", ""),))
        with patch.object(facts, "_run_script", wraps=facts._run_script) as script:
            assert (await facts.gather(connection, state)).paths[path].sha256 == sha256(CONTENT)
        script.assert_called_once_with(connection, f"entry {path}")
        site.path(machine).write_bytes(CONTENT.swapcase())
        assert (await facts.gather(connection, state)).paths[path].sha256 == sha256(CONTENT.swapcase())


async def test_a_corrupt_copy_on_a_peer_is_never_installed(site: Site) -> None:
    await site.install("m1")
    site.path("m1").write_bytes(CONTENT.swapcase())
    await site.install("m2", "m3")
    assert (site.count("not the operator's"), site.count("uploaded"), site.count("fetched")) == (1, 2, 1)


async def test_a_peer_that_has_lost_its_copy_is_given_up(site: Site) -> None:
    await site.install("m1")
    site.path("m1").unlink()
    await site.install("m2")
    assert (site.count("m2: m1 cannot offer"), site.count("m2: uploaded")) == (1, 1)


async def test_a_machine_that_reaches_no_peer_is_served_by_the_operator_and_disturbs_no_other(site: Site) -> None:
    await site.install("m1")
    # An address that it does not have: its connections fail before a packet is sent.
    site.connections.introduce("alpha", "m2", "192.0.2.1")
    await site.install("m2", "m3")
    assert site.count("m2: cannot reach m1 on port 10271") == site.count("m2: uploaded") == 1
    assert site.count("m3: fetched") == 1


async def test_a_corrupt_compressed_copy_is_made_again(site: Site) -> None:
    packed = compressed_path(site.folder, sha256(CONTENT))
    packed.parent.mkdir()
    packed.write_bytes(b"\x1f\x8b" + bytes(300_000))
    await site.install("m1")
    assert packed.stat().st_size != 300_002


async def test_a_cache_that_cannot_be_written_only_costs_the_compression(site: Site) -> None:
    (site.folder / "compressed").touch()
    await site.install("m1")
    assert site.count("(5.9 MB on the line)") == 1


async def test_a_program_that_has_changed_in_the_cache_is_refused(site: Site) -> None:
    (site.folder / "kubelet").write_bytes(CONTENT.swapcase())
    with pytest.raises(Trouble, match="checksum differs"):
        await site.install("m1")
    assert list(site.path("m1").parent.iterdir()) == []


async def test_an_offer_serves_nobody_else_and_ends_with_its_session(site: Site) -> None:
    machine = await site.connections.get("m1")
    async with aclosing(machine.stream(offer_command(f"{site.folder}/kubelet", address(1), address(2)))) as log:
        while " listening on " not in await anext(log):
            pass
        reader, writer = await asyncio.open_connection(address(1), PORT, local_addr=(address(3), 0))
        assert await reader.read() == b""
        writer.close()
        assert is_listening(1)
        await machine.close()
    while is_listening(1):
        await asyncio.sleep(0.02)


async def test_uploads_take_turns_by_rank_and_a_cancelled_one_frees_its_place() -> None:
    line, order, done = UploadQueue(), list[int](), asyncio.Event()

    async def use(rank: int) -> None:
        async with line.turn(2_000_000, rank):
            order.append(rank)
            await done.wait()

    tasks = [asyncio.create_task(use(rank)) for rank in (9, 8, 3, 0, 2, 1)]
    await asyncio.sleep(0)
    assert line.describe_backlog() == "; 8 MB more wait for the line"
    for cancelled in (tasks[0], tasks[3]):
        cancelled.cancel()
    done.set()
    await asyncio.wait(tasks)
    assert order == [9, 8, 1, 2, 3]


async def test_within_a_rank_the_largest_upload_goes_first() -> None:
    line, order = UploadQueue(1), list[int]()

    async def use(size: int) -> None:
        async with line.turn(size):
            order.append(size)
            await asyncio.sleep(0)

    await asyncio.gather(*map(use, (2, 1, 4, 3)))
    assert order == [2, 4, 3, 1]


def test_a_long_transfer_reports_its_amount_and_rate_every_ten_seconds(site: Site) -> None:
    now = 0
    meter = Meter("m1: uploading kubelet", 30_000_000, remark=lambda: "; more", clock=lambda: now)
    with reporting_to(site.report):
        for _ in range(24):
            now += 1
            meter.add(1_250_000)
    assert site.lines == [f"m1: uploading kubelet: {done} MB of 30 MB at 10.0 Mbit/s; more" for done in (12.5, 25)]


@pytest.mark.skipif(not shutil.which("sudo"), reason="needs Debian's sudo")
async def test_programs_arrive_through_a_jump_host_and_with_a_password_for_sudo(
    new_sshd: SshdMaker, tmp_path: Path
) -> None:
    jump, inner = new_sshd().access("jump"), new_sshd(TemporaryUser(rights="ALL = (ALL) ALL"))
    site = Site(tmp_path, Connections(lambda name: replace(inner.access(name, jump), sudo_password=PASSWORD)))
    await site.install("m1", "m2")
    await site.connections.close()
    assert (site.count("uploaded"), site.count("fetched"), len(site.lines)) == (1, 1, 2)
