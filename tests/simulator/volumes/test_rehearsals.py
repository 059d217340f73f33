"""`backups --rehearse` on a simulated cluster and Docker host. The tests are one story."""

from __future__ import annotations

import asyncio
import json
import re
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from core.cli.main import main
from core.store import sealed
from core.store.store import Store
from core.workloads.docker.engine import open_engine
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod
from tests.simulator.lab import Lab
from tests.simulator.volumes.backed_up_data import DATA, in_both
from tests.simulator.volumes.container_shell import observed

DOCUMENT = document(CLUSTER, pod("db", application("main", volumes=DATA)), host(application("store", volumes=DATA)))


@pytest.fixture(autouse=True)
def _quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sealed, "_WORK", 2)


@pytest.fixture(scope="module")
def shelf(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("shelf")


def run(home: Path, *words: str | Path, code: int = 0) -> Result:
    environ = {"GONDOLIER_HOME": str(home), "GONDOLIER_PASSPHRASE": "open sesame"}
    done = CliRunner().invoke(main, list(map(str, words)), env=environ, catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done


def results(home: Path, place: Path, code: int) -> dict[str, str]:
    report = json.loads(run(home, "backups", place, "--rehearse", "--json", code=code).stdout)
    assert (report["passed"], report["simulated"]) == (code == 0, True)
    return {each["application"]: each["result"] for each in report["applications"]}


def health(home: Path) -> tuple[str, list[Any]]:
    status = json.loads(run(home, "status", "lab", "--json").stdout)
    return status["health"], [each["message"] for each in status["conditions"] if each["type"] == "BackupRehearsed"]


def test_a_backup_without_volumes_is_refused(home: Path, shelf: Path) -> None:
    run(home, "backup", "lab", shelf / "bare.backup", "--no-volumes")
    assert "no backup with volumes" in run(home, "backups", shelf, "--rehearse", code=4).output
    run(home, "backups", shelf, "--rehearse", "--verify", code=2)


def test_empty_volumes_show_nothing(home: Path, shelf: Path) -> None:
    run(home, "backup", "lab", shelf / "empty.backup", "--volumes")
    assert results(home, shelf, code=1) == {"main": "skipped", "store": "skipped"}
    assert health(home)[1] == []


def test_a_failure_counts_for_the_health(home: Path, shelf: Path) -> None:
    in_both(home, "echo saved > /data/f")
    assert results(home, shelf / "empty.backup", code=1) == {"main": "failed", "store": "failed"}
    state, (message,) = health(home)
    assert state == "degraded"
    assert "volume default/ledger has data, but is empty in the backup" in message


def test_the_newest_backup_of_a_directory_passes_and_ends_the_fault(home: Path, shelf: Path) -> None:
    run(home, "backup", "lab", shelf / "a-full.backup", "--volumes")
    printed = run(home, "backups", shelf, "--rehearse").stdout
    assert "alpha: main started from the backup of " in printed
    assert "the applications are simulated" in printed
    state, (message,) = health(home)
    assert (state, re.findall(r"(\w+) started from the backup of ", message)) == ("well", ["main", "store"])
    assert in_both(home, "cat /data/f") == ["saved\n", "saved\n"]


def test_an_application_that_does_not_run_fails_until_it_is_removed(home: Path, shelf: Path) -> None:
    async def stop(lab: Lab) -> None:
        async with observed(lab) as context:
            (machine,) = (each.node.name for each in context.hosts.values())
            async with open_engine(await context.connections.get(machine)) as engine:
                for container, name in (await engine.running_containers("ledger")).items():
                    await engine.stop(container, name)

    with Store(home) as store:
        asyncio.run(stop(Lab(home, store)))
    assert results(home, shelf, code=1) == {"main": "started", "store": "failed"}
    assert "store did not start from the backup of " in health(home)[1][0]
    (file := shelf / "lab.yaml").write_text(document(CLUSTER, pod("db", application("main", volumes=DATA)), host()))
    run(home, "up", file, "--yes", "--accept-loss", "box/ledger")
    assert health(home)[1][0].startswith("main started from ")
    assert results(home, shelf, code=0) == {"main": "started", "ledger": "skipped"}
