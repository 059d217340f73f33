"""Describes an unexpected error and logs its traceback, both without secrets."""

from core.engine.plan import describe_error
from core.engine.tracebacks import log_traceback

__all__ = ["describe_error", "log_traceback"]
