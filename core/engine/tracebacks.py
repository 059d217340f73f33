"""Writes tracebacks of unexpected errors to a separate log instead of the report."""

from __future__ import annotations

import os
import time
import traceback
from pathlib import Path

from core.store import Deployment
from core.store.home import private_directory
from core.support.redact import redact


def log_step_traceback(home: Path, deployment: Deployment, step: str, error: BaseException) -> str:
    """Append the traceback of a step to the run's log; see `log_traceback`."""
    return log_traceback(home / "logs" / f"{deployment.environment}-{deployment.number}.log", step, error)


def log_traceback(path: Path, about: str, error: BaseException) -> str:
    """Append the traceback to a log, without values of variables and without anything that looks like a secret.

    Returns where to find it, or why it could not be written: a failing log must not hide the error itself.
    """
    text = redact("".join(traceback.format_exception(error)))
    try:
        _append(path, f"{time.strftime('%Y-%m-%d %H:%M:%S')} {about}\n{text}\n")
    except OSError as problem:
        return f"cannot write details to {path}: {problem.strerror}"
    return f"details in {path}"


def _append(path: Path, text: str) -> None:
    private_directory(path.parent)
    handle = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    with os.fdopen(handle, "w", encoding="utf-8") as file:
        file.write(text)
