"""A folder of scheduled backups, as simulated machines have written it with the first version, still opens."""

from __future__ import annotations

from pathlib import Path

from core.support.tar import tarfile
from tests.buckets.scheduled import PASSPHRASE, needs_restic
from tests.consent import accepting
from tests.simulator.home import home_at

pytestmark = needs_restic

SAMPLE = Path(__file__).parents[1] / "formats/scheduled-1/folder.tar.xz"
WRITTEN = ("alpha/default/ledger", "box/box:/srv/uploads", "box/files")


def test_it_is_verified_and_has_the_data(tmp_path: Path) -> None:
    with tarfile.open(SAMPLE) as archive:
        archive.extractall(tmp_path, filter="data")
    with home_at(tmp_path / "home") as home:
        home.environ["GONDOLIER_PASSPHRASE"] = PASSPHRASE
        (backup,) = home.json("backups", str(tmp_path / "site"), "--verify")
        assert (backup["verified"], backup["clusters"], backup["volumes"]) == (True, ["alpha"], 4)
        for number, volume in enumerate(WRITTEN):
            accepting(
                home.run, "restore", backup["file"], "--volume", volume, "--to", str(folder := tmp_path / str(number))
            )
            assert (folder / "canary").read_text() == "saved\n"
