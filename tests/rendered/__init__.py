"""What reaches the machines in the suites of conformance, CIS and virtual machines, as text without keys.

The texts are committed: a diff shows what a change restarts, and which suite to run.
"""

from pathlib import Path

FOLDER = Path(__file__).parent
