"""The names of the pane's tabs, in their order."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

Tab = Literal["overview", "endpoints", "objects", "logs", "events", "yaml", "deployment"]

TABS: tuple[Tab, ...] = ("overview", "endpoints", "objects", "logs", "events", "yaml", "deployment")


TAB_REPLACEMENTS: Mapping[Tab, str] = {"endpoints": "services", "deployment": "changes"}
"""The commands that replace tabs which only environments have."""


def title_of_tab(tab: Tab, *, has_document: bool = True) -> str:
    """The title of a tab, or of what replaces it on the line of a context."""
    if not has_document and tab in TAB_REPLACEMENTS:
        return TAB_REPLACEMENTS[tab].capitalize()
    return "YAML" if tab == "yaml" else tab.capitalize()
