"""Published releases of programs: downloaded once, verified, and cached on the operator's computer.

Nothing here connects to a machine; `apply_state` installs the cached files.
"""

from __future__ import annotations

from core.machines.artifacts.artifacts import Artifacts, Program, mirror_urls
from core.machines.artifacts.table import VersionTable, parse_table, version_table
from core.machines.artifacts.updates import effective_table

__all__ = ["Artifacts", "Program", "VersionTable", "effective_table", "mirror_urls", "parse_table", "version_table"]
