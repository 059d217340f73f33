"""Real etcd members that were killed, two for good: the last one's state is saved, and a new cluster has it."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

from core.cluster.etcd.quorum_recovery import _SCRIPT
from core.cluster.etcd.restore_request import REVISION_BUMP, Restore
from core.cluster.etcd.snapshots import SNAPSHOT_PATH
from tests.mirror.build import programs_of
from tests.simulator.etcd.record import RealMembers
from tests.simulator.etcd.recorded_commands import ADDRESSES, FOUNDERS, Asked, _command

ROOT = ("user add root --no-password", "role add root", "user grant-role root root", "auth enable")


class Left(RealMembers):
    """The members, with the product's paths below a folder; systemd is not asked."""

    def __init__(self, folder: Path) -> None:
        super().__init__(programs_of("etcd"), folder)
        self.folder = folder

    async def ctl(self, command: str) -> str:
        """Run etcdctl on the first member until it succeeds."""
        while (completed := await self.run(_command(Asked(command)))).status:
            await asyncio.sleep(0.2)
        return completed.stdout

    async def kill(self) -> None:
        """End all members as a power cut does."""
        for process in self._running.values():
            process.kill()
            await process.wait()
        self._running.clear()

    def here(self, text: str) -> str:
        """A command or script with its paths below the folder."""
        (self.folder / "etcd.env").write_text(self._settings("a"))
        for path, replacement in {
            "/etc/etcd/pki": "",
            "/etc/etcd/": "/",
            "/var/lib/etcd/data": "/a",
            "/var/lib/etcd/": "/",
        }.items():
            text = text.replace(path, f"{self.folder}{replacement}")
        return text.replace("systemctl", "true")


async def test_the_state_of_the_last_member_is_saved_and_restored(tmp_path: Path) -> None:
    members, peer = Left(tmp_path), f"https://{ADDRESSES['a']}:2380"
    try:
        for name in FOUNDERS:
            await members.begin(name, existing=False)
        for command in (*ROOT, "put /x kept", "put /last word"):
            await members.ctl(command)
        await members.kill()
        saved = await members.run(members.here(_SCRIPT.replace('"$1"', SNAPSHOT_PATH)))
        assert (saved.status, "Snapshot saved" in saved.stdout) == (0, True), saved.stderr
        restore = Restore("", "a", "5f3a9c", "")
        restored = await members.run(members.here(restore.command(peer)))
        assert restored.status == 0, restored.stderr
        (tmp_path / "a").rename(tmp_path / "before")
        Path(members.here(restore.new_data_directory)).rename(tmp_path / "a")
        await members.begin("a", existing=False)
        header = json.loads(await members.ctl("member list -w json"))["header"]
        assert header["cluster_id"] == restore.cluster_id(peer)
        response = json.loads(await members.ctl("get /x -w json"))
        assert response["header"]["revision"] > REVISION_BUMP
        assert response["count"] == 1
    finally:
        await members.close()
