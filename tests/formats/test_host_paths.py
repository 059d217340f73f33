"""A stored backup with a host path is restored."""

from __future__ import annotations

from pathlib import Path

from tests.consent import accepting
from tests.simulator.volumes.operated import operated

SAMPLE = str(Path(__file__).with_name("host-paths") / "lab.backup")
"""A Docker host whose container `store` has "row" in the volume at /data, and "photo" in the host path at /uploads."""


def test_the_stored_backup_is_restored(tmp_path: Path) -> None:
    with operated(tmp_path) as home:
        accepting(home.run, "restore", SAMPLE, "--yes")
        assert home.in_container("store", "cat /data/f /uploads/f") == "row\nphoto\n"
        assert home.saved() == {"box/ledger": True, "box//srv/uploads": True}
