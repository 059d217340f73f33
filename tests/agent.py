"""The agent's zipapp on this computer."""

import sys

from core.machines.agent import zipapp


def agent_in(folder):
    """Write the agent into a folder, and return the words that start it as a machine does."""
    (file := folder / "agent.pyz").write_bytes(zipapp())
    return [sys.executable, "-ISu", str(file)]
