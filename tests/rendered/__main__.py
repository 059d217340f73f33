"""`python -m tests.rendered` rewrites the committed texts and graphs; a FOLDER gets only the suites' texts."""

from __future__ import annotations

import sys
from pathlib import Path

from tests.rendered import FOLDER, graphs
from tests.rendered.graphs import text as graph_text
from tests.rendered.graphs.world import read_scenarios
from tests.rendered.suites import SUITES
from tests.rendered.text import render

folder = Path(sys.argv[1]) if sys.argv[1:] else FOLDER
for name, suite in SUITES.items():
    (folder / f"{name}.txt").write_text(render(suite), encoding="utf-8")
for name, scenario in read_scenarios().items() if folder == FOLDER else ():
    (graphs.FOLDER / f"{name}.txt").write_text(graph_text.render(scenario), encoding="utf-8")
