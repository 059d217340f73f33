"""Warnings of libraries that the user cannot act on are hidden."""

from __future__ import annotations

import subprocess
import sys

_WARNED = """
import warnings
import core.machines.ssh.transport
for module in ("asyncssh.crypto.misc", "core.machines.ssh.transport"):
    warnings.warn_explicit("DSA is deprecated and support will be removed", UserWarning, module, 1, module=module)
"""


def test_only_the_dsa_warning_of_asyncssh_is_hidden() -> None:
    completed = subprocess.run([sys.executable, "-c", _WARNED], capture_output=True, text=True, timeout=60, check=True)
    assert [line.split(":")[0] for line in completed.stderr.splitlines()] == ["core.machines.ssh.transport"]
