"""`python -m tests.rendered [FOLDER]` writes the text of each suite, by default over the committed one."""

from __future__ import annotations

import sys
from pathlib import Path

from tests.rendered import FOLDER
from tests.rendered.suites import SUITES
from tests.rendered.text import render

folder = Path(sys.argv[1]) if sys.argv[1:] else FOLDER
for name, suite in SUITES.items():
    (folder / f"{name}.txt").write_text(render(suite), encoding="utf-8")
