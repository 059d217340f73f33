"""Documents that ship with the package.

They use only the simulated provider, so that they work on any computer.
"""

from __future__ import annotations

from pathlib import Path

DEMO = Path(__file__).with_name("demo.yaml")
"""A cluster with a published pod, all of it simulated."""
