"""The files on machines change only intentionally: refactored code must write the same files."""

from __future__ import annotations

import sys
from pathlib import Path

from tests.simulator.machine_files import deployed, machine_files

RECORDED = Path(__file__).with_name("recordings") / "machine-files.txt"


def test_a_deployment_writes_the_recorded_files(tmp_path: Path) -> None:
    deployed(tmp_path, str(Path(sys.executable).with_name("gondolier")))
    written, recorded = {*machine_files(tmp_path)}, {*RECORDED.read_text(encoding="utf-8").splitlines()}
    assert sorted(written - recorded) == [], "record them again where that is meant: see machine_files.py"
    assert sorted(recorded - written) == []
