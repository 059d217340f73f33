"""The order of the steps in typical runs, as committed texts: a change of the order shows as a diff of them.

`scenarios.yaml` describes each run, `world` stands in for its machines, and `text` lays out its graphs.
"""

from pathlib import Path

FOLDER = Path(__file__).parent
