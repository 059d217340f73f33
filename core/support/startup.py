"""Starts and prepares the processes of this program."""

import io
import os
import sys
from pathlib import Path

_LAUNCHER = Path(__file__).absolute().parents[2] / "gondolier.py"
_SBIN_DIRECTORIES = ("/usr/local/sbin", "/usr/sbin", "/sbin")


def module_command(module: str, *arguments: str) -> list[str]:
    """The command line that runs one of our modules, or one of Python's, in a new process."""
    return [sys.executable, "-P", str(_LAUNCHER), module, *arguments]


def prepare_process() -> None:
    """Set up streams, PATH, HOME and umask, which cron, services, containers and `<&-` may leave incomplete."""
    _open_standard_streams()
    _set_output_encoding()
    _add_sbin_to_path()
    _ensure_home()
    # New files are writable only by their owner; a stricter umask is kept.
    os.umask(os.umask(0o022) | 0o022)


def _open_standard_streams() -> None:
    """Reopen closed streams, or the next file opened (the database, say) would take the descriptor and the output."""
    for descriptor, (name, mode) in enumerate((("stdin", "r"), ("stdout", "w"), ("stderr", "w"))):
        try:
            os.fstat(descriptor)
        except OSError:
            # open(2) returns the lowest free descriptor.
            os.open(os.devnull, os.O_RDWR)
            os.set_inheritable(descriptor, True)
        if getattr(sys, name) is None:
            stream = os.fdopen(descriptor, mode, encoding="utf-8", closefd=False)
            setattr(sys, name, stream)
            setattr(sys, f"__{name}__", stream)


def _set_output_encoding() -> None:
    """Write UTF-8 to files and pipes, and the locale's encoding to a terminal."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        is_terminal = sys.stdout.isatty()
        sys.stdout.reconfigure(encoding=None if is_terminal else "utf-8", errors="replace" if is_terminal else None)


def _add_sbin_to_path() -> None:
    # After `su` and in cron jobs, `ip` and `iptables` would otherwise appear to be missing.
    directories = os.environ.get("PATH", os.defpath).split(os.pathsep)
    missing = [directory for directory in _SBIN_DIRECTORIES if directory not in directories]
    os.environ["PATH"] = os.pathsep.join([*directories, *missing])


def _ensure_home() -> None:
    if os.environ.get("HOME"):
        return
    os.environ.pop("HOME", None)
    try:
        Path.home()
    except RuntimeError:
        # Debian's home directory for users who have none: libraries search it and find nothing.
        os.environ["HOME"] = "/nonexistent"
