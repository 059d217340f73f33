"""The roles of machines."""

from __future__ import annotations

from typing import Literal

Role = Literal["control-plane", "worker", "gateway", "docker-host"]
