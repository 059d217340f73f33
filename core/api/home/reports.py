"""Progress reports, and the marks of changes in a plan, as the engine defines them."""

from core.engine.changes import ACTION_SYMBOLS
from core.engine.step import Level, Report

__all__ = ["ACTION_SYMBOLS", "Level", "Report"]
