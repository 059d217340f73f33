"""Backups, snapshots, restores and the trash."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from core.api.home.backups import BackupFile, BackupLabel, RehearsedApplication, Snapshot
from core.api.home.losses import Loss
from core.api.home.orders import Order
from core.api.home.trash import TrashListing
from core.api.local.files import BucketPath
from core.api.status import ConditionStatus
from core.support.errors import Refusal, Trouble
from tests.tui.actions.places import read_only
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.backups import PASSPHRASE
from tests.tui.fakes.data import NOON
from tests.tui.lifecycle.helpers import SMALL, answer, see
from tests.tui.screens import run_command, wait_for_main_screen
from tests.tui.snapshots import difference
from tui.widgets.table_lines import TableLines

LAB = ("lab",)


@pytest.fixture
def fake(fake: FakeBackend, home: Path) -> FakeBackend:
    """Lab has a backup, an older snapshot, and a damaged file; another environment's backup is beside them."""
    fake.backups.directory_list = [home, home / "unmounted"]
    fake.backups.snapshot_list = [Snapshot(home / "alpha-1.db.gz", "alpha", NOON - 86400, 2_100_000)]
    fake.transfer.files = [
        BackupFile(home / "lab.backup", 48_000_000, 2, BackupLabel("lab", NOON, ("alpha",), 2), ""),
        BackupFile(home / "other.backup", 1, 2, BackupLabel("other", NOON, ("beta",), 0), ""),
        BackupFile(home / "[red]\x1b[2J.backup", 3000, None, None, "it is cut short"),
    ]
    return fake


async def test_the_table_lists_and_verifies_what_belongs_to_the_environment(console: Open, fake: FakeBackend) -> None:
    fake.backups.problems["alpha-1.db.gz"] = "not what etcd saved"
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        assert not difference("backups-80x24", await see(driven, "snapshot  unverified", "48 MB", "v Verify"))
        await driven.press("v")
        await answer(driven, "Verify lab.backup", "x")
        await see(driven, "lab.backup: the passphrase is wrong")
        await driven.press("space", "space", "v")
        await answer(driven, "Verify 2 files", *PASSPHRASE)
        await see(driven, "backup    verified", "snapshot  failed", "alpha-1.db.gz: not what etcd saved")
        await driven.press("asterisk", "R")
        await see(driven, "one at a time, 3 are marked")
        await driven.resize(160, 24)
        assert "\x1b" not in await see(driven, "[red]")


async def test_a_scheduled_backup_needs_no_passphrase(console: Open, fake: FakeBackend) -> None:
    fake.backups.directory_list, fake.backups.snapshot_list = [folder := BucketPath("vault", "site")], []
    fake.transfer.files = [
        BackupFile(folder / "lab-20260102T030000Z", 9, 2, BackupLabel("lab", NOON, ("alpha",), 2), "", scheduled=True),
        BackupFile(folder / "other.keys", 0, None, None, "", scheduled=True, hidden=True),
    ]
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        assert "unknown" not in await see(driven, "scheduled  unverified")
        await driven.press("v")
        await see(driven, "scheduled  verified")
        await driven.press("R")
        assert "Passphrase" not in await see(driven, "With the data of volumes")


async def test_a_backup_is_rehearsed_and_a_snapshot_is_not(console: Open, fake: FakeBackend) -> None:
    failed = RehearsedApplication("db", "alpha", "kube-1", ("data",), "failed", "db did not start", "PANIC: [torn]")
    fake.transfer.rehearsed = (failed,)
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        await see(driven, "48 MB", "t Rehearse")
        await driven.press("t")
        await answer(driven, "Rehearse lab.backup", *PASSPHRASE)
        await see(driven, "lab.backup has not passed", "alpha: db did not start", "PANIC: [torn]")
        await driven.press("escape")
        await see(driven, "t Rehearse")
        await driven.press("down", "t")
        await see(driven, "a snapshot has no volumes")


async def test_a_passphrase_is_masked_typed_twice_and_kept_as_typed(
    console: Open, fake: FakeBackend, home: Path
) -> None:
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backup")
        await see(driven, "Back up lab")
        await driven.press(*PASSPHRASE, "down", "x")
        assert "sesame" not in await see(driven, "•" * len(PASSPHRASE))
        await driven.press("enter")
        await answer(driven, "were not the same", *PASSPHRASE, "down", *PASSPHRASE)
        await see(driven, "Backup of lab", "running", "backup has begun")
        ((environment, order),) = fake.orders.started
        assert (environment, order.target, Path(order.file).parent) == ("lab", "", home)
        assert (order.passphrase.decode(), order.volumes) == (PASSPHRASE, True)
        assert "sesame" not in repr(order)
        await driven.press("escape")
        fake.orders.endings.put_nowait(Trouble("the disk is full"))
        await driven.until(lambda: driven.notice == "Backup of lab: the disk is full")


async def test_machines_that_write_scheduled_backups_write_one_now(console: Open, fake: FakeBackend) -> None:
    late = ConditionStatus("BackupsOnSchedule", "False", "Late", "kube-1: the backup of 03:00 is late")
    fake.statuses["lab"] = replace(fake.statuses["lab"], conditions=(late,))
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backup")
        await answer(driven, "the bucket of scheduled backups")
        await see(driven, "Backup of lab", "running")
        assert fake.orders.started == [("lab", Order("request-backup"))]


async def test_an_order_is_cancelled_from_its_report(console: Open) -> None:
    async with console(SMALL, first=LAB) as driven:
        driven.main.actions.act("maintain")
        await answer(driven, "Maintain lab")
        await see(driven, "maintain has begun")
        await driven.press("K", "y")
        assert "K Cancel" not in await see(driven, "warning: cancelled", "f Warnings")


async def test_a_protected_restore_needs_its_losses_and_the_name(console: Open, fake: FakeBackend, home: Path) -> None:
    fake.restores.losses = (Loss("cluster", "alpha", "all changes since noon"),)
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        await see(driven, "48 MB")
        await driven.press("R")
        await answer(driven, "Restore lab.backup", *PASSPHRASE, "down", "space", "down", "space")
        await answer(driven, "Lost for good in lab", *"alpha")
        await answer(driven, "12 objects of alpha", *"la")
        assert not fake.orders.started
        await driven.press("b", "enter")
        await wait_for_main_screen(driven)
        assert driven.main.pane.tab == "deployment"
    file = str(home / "lab.backup")
    assert fake.orders.started == [
        ("lab", Order("restore", file=file, passphrase=PASSPHRASE.encode(), roll_back=True, accepted=("alpha",)))
    ]


async def test_a_file_without_volumes_offers_none_and_names_what_it_lacks(
    console: Open, fake: FakeBackend, home: Path
) -> None:
    label = BackupLabel("lab", NOON, ("alpha",), 0, ("alpha/default/ledger",))
    fake.transfer.files = [BackupFile(home / "lab.backup", 1, 2, label, "")]
    async with console((160, 24), first=LAB) as driven:
        await run_command(driven, "backups")
        await see(driven, "alpha; lacks 1 volume")
        await driven.press("enter")
        await see(driven, "Lacks: alpha/default/ledger")
        await driven.press("escape", "R")
        assert "With the data of volumes" not in await see(driven, "The file has no data of volumes")


async def test_one_volume_is_restored_or_unpacked(console: Open, fake: FakeBackend, home: Path) -> None:
    volume = (*PASSPHRASE, "down", "down", "down")
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        await see(driven, "48 MB")
        await driven.press("R")
        await answer(driven, "That volume goes to", *volume, *"x")
        await see(driven, "its volumes: alpha/default/ledger")
        await driven.press("R")
        await answer(driven, "Only this volume", *volume, *"ledger", "down", *"./out")
        await see(driven, "ledger is in out")
        await run_command(driven, "backups")
        await see(driven, "48 MB")
        await driven.press("R")
        await answer(driven, "Only this volume", *volume, *"ledger", "down", *"lab/db")
        await answer(driven, "pod default/db", *"lab")
        await wait_for_main_screen(driven)
    file, secret = str(home / "lab.backup"), PASSPHRASE.encode()
    order = Order("restore", file=file, passphrase=secret, volumes=True, volume="ledger", into="lab/db")
    assert fake.orders.started == [("lab", order)]


async def test_a_restore_that_cannot_begin_says_why_in_the_table(console: Open, fake: FakeBackend) -> None:
    fake.failures["order"] = Refusal("kube-1 does not answer")
    async with console(SMALL, first=LAB) as driven:
        await run_command(driven, "backups")
        await see(driven, "48 MB")
        await driven.press("down", "R")
        await answer(driven, "Restore alpha-1.db.gz")
        await answer(driven, "Restore lab?", *"lab")
        await see(driven, "Backups and snapshots", "Restore: kube-1 does not answer")


async def test_read_only_refuses_restores_and_the_trash(console: Open, fake: FakeBackend) -> None:
    read_only(fake)
    fake.trash.listed = [TrashListing("lab-beta-1", "lab", "beta", "removed", NOON, NOON, ())]
    async with console(first=LAB) as driven:
        for command, row, key in (
            ("backups", "48 MB", "R"),
            ("trash", "lab/beta", "R"),
            ("trash", "lab/beta", "delete"),
        ):
            await run_command(driven, command)
            await see(driven, row)
            await driven.press(key)
            await see(driven, "environment lab is read-only")
            await driven.press("escape")


async def test_the_trash_restores_one_entry_and_shows_all_that_it_deletes(console: Open, fake: FakeBackend) -> None:
    fake.trash.listed = [
        TrashListing(f"old{age}-1", f"old{age}", None, "destroyed", NOON - age, NOON, ()) for age in range(15)
    ]
    async with console(SMALL) as driven:
        await run_command(driven, "trash")
        await see(driven, "environment old0")
        await driven.press("R", "y")
        await see(driven, "old0-1 is back")
        await driven.press("escape")
        await driven.until(lambda: driven.app.screen.query_one(TableLines).line_count == 14)
        await driven.press("asterisk", "delete")
        await see(driven, "Read this", "(old1-1)")
        await driven.press("escape")
        await answer(driven, "Type 14", *"14")
        await see(driven, "the trash is empty")


async def test_an_export_is_imported_and_a_kubeconfig_saved_privately(
    console: Open, fake: FakeBackend, home: Path
) -> None:
    async with console(first=("lab", "alpha")) as driven:
        await run_command(driven, "import ~/lab.backup")
        await answer(driven, "Import lab.backup", *PASSPHRASE)
        await see(driven, "environment lab was imported")
        await driven.press("escape")
        for result in ("export KUBECONFIG=", "✖"):
            driven.main.actions.act("kubeconfig")
            await answer(driven, "Save the kubeconfig of")
            await see(driven, result)
    file = home / "lab-alpha.kubeconfig"
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("current-context: lab-alpha\n", 0o600)
    assert len(fake.called("kubeconfig")) == 1, "a file that exists is not replaced"
