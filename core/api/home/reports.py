"""Progress reports, and the marks of changes in a plan, as the engine defines them."""

from core.engine.changes import MARKS
from core.engine.step import Level, Report

__all__ = ["MARKS", "Level", "Report"]
