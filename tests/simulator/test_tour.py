"""An environment's whole life on the simulator, through the real console."""

from __future__ import annotations

import subprocess
import sys

import pytest


@pytest.mark.timeout(600)
def test_the_tour_comes_to_its_end() -> None:
    command = [sys.executable, "-m", "tests.simulator.tour", "--quiet"]
    assert subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.endswith("The tour is over.\n")
