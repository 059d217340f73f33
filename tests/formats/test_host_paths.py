"""A backup with a host path has format 3, which 0.4.0 refuses; it still restores those without one."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.consent import accepting
from tests.last_release import unpack_last_release
from tests.simulator.applications.documents import application, document, host
from tests.simulator.volumes.backed_up_data import DATA
from tests.simulator.volumes.operated import Operated, operated

SAMPLE = str(Path(__file__).with_name("host-paths") / "lab.backup")
"""A Docker host whose container `store` has "row" in the volume at /data, and "photo" in the host path at /uploads."""


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    return unpack_last_release(tmp_path_factory.mktemp("released"), "96184f98")


def with_release(home: Operated, released: dict[str, str], *words: str) -> tuple[int, str]:
    old = Operated(home.path)
    old.environ |= released
    output, _ = (process := old.start(*words)).communicate()
    return process.returncode, output


def test_the_stored_backup_is_restored(tmp_path: Path) -> None:
    with operated(tmp_path) as home:
        accepting(home.run, "restore", SAMPLE, "--yes")
        assert home.in_container("store", "cat /data/f /uploads/f") == "row\nphoto\n"
        assert home.saved() == {"box/ledger": True, "box//srv/uploads": True}


def test_the_earlier_release_refuses_it(tmp_path: Path, released: dict[str, str]) -> None:
    code, output = with_release(Operated(tmp_path), released, "restore", SAMPLE, "--yes")
    assert (code, "the file has format 3, but this version reads 2" in output) == (4, True)


def test_the_earlier_release_restores_a_backup_without_a_host_path(tmp_path: Path, released: dict[str, str]) -> None:
    file = str(tmp_path / "lab.backup")
    with operated(tmp_path / "new", document(host(application("store", volumes=DATA)))) as home:
        home.in_container("store", "echo row > /data/f")
        home.run("backup", "lab", file, "--volumes")
    with operated(tmp_path / "old") as home:
        code, output = with_release(home, released, "restore", file, "--yes")
        assert (code, "volume box/ledger has the data of the backup" in output) == (0, True), output
