"""The catalogue of applications: entries that come with Gondolier, the user's own, and those of installed packages.

It loads entries and checks documents against them; their model and expansion are in `core.model.catalogue`.
"""

from core.catalogue.library import (
    Library,
    as_expanded,
    entries,
    expand_applications,
    find_mistakes,
    library,
    with_known_replicas,
)
from core.catalogue.warnings import component_warnings, find_warnings

__all__ = [
    "Library",
    "as_expanded",
    "component_warnings",
    "entries",
    "expand_applications",
    "find_mistakes",
    "find_warnings",
    "library",
    "with_known_replicas",
]
