"""The units, configuration files and scripts that a cluster's machines get.

A change to one of them is rolled out to every machine by the next deployment.
"""

from pathlib import Path

TEMPLATES = Path(__file__).parent
