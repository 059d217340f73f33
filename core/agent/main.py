"""The subcommands, and where machines have the agent."""

from __future__ import annotations

import importlib
import sys

PATH = "/usr/local/lib/gondolier/agent.pyz"

SUBCOMMANDS = {
    # Services
    "gateway": "core.agent.gateway.main:main",
    "duties": "core.agent.duties:main",
    "backups": "core.agent.backups.main:main",
    "jobs": "core.agent.jobs:main",
    "liveness": "core.agent.liveness:main",
    # On request
    "probe": "core.agent.common.probe:main",
    "relay": "core.agent.relay:main",
    "survey": "core.agent.rehearsals.main:survey",
    "rehearse": "core.agent.rehearsals.main:job",
    "hold": "core.agent.volumes.holding:main",
    "copy": "core.agent.volumes.local_copy:main",
    "send": "core.agent.volumes.transfer:send",
    "receive": "core.agent.volumes.transfer:receive",
}
"""Each function gets the further arguments. A module imports its own package's others only at its top, since a
deployment replaces the file under a service that keeps running.
"""


def command_for(path: str) -> str:
    """The command that starts the agent in a file, with nothing but the standard library."""
    return f"/usr/bin/python3 -ISu {path}"


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1] not in SUBCOMMANDS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(SUBCOMMANDS)} ...")
    module, _, function = SUBCOMMANDS[sys.argv[1]].partition(":")
    try:
        getattr(importlib.import_module(module), function)(*sys.argv[2:])
    except OSError as error:
        sys.exit(str(error))
