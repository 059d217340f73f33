"""The shipped themes, one TOML file each.

They are data only: `tui.themes` loads and validates them.
"""

from __future__ import annotations

from pathlib import Path

DIRECTORY = Path(__file__).parent
"""The directory of the shipped themes."""
