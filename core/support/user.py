"""The current user."""

from __future__ import annotations

import getpass
import os


def current_user() -> str:
    """The name of the user who runs this process, or the uid if the user has no name."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"uid {os.getuid()}"
