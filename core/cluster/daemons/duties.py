"""The program of the service with a document's duties, and its settings for alerts; for clusters and Docker hosts."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict
from functools import cache
from pathlib import Path, PurePosixPath

from core.cluster.agent.gondolier_alarms.settings import Settings
from core.cluster.spec.blueprint import secret_file
from core.machines.state import DesiredState, Directory, File
from core.model.schema.duties import Alerts
from core.store.secrets import read_secret_url

_ROOT = Path(__file__).parents[3]
_MODULES = (
    *(f"core/cluster/agent/{name}.py" for name in ("duties", "gondolier_acme/*", "gondolier_alarms/*")),
    *(f"core/cluster/agent/gondolier_backup/{name}.py" for name in ("__init__", "settings", "status")),
    *(f"core/support/{name}.py" for name in ("chat_formats", "disk_space", "periods", "quantities", "visitor")),
)
"""They keep their paths, so that they import each other as they do here."""


@cache
def program_state(folder: str, patterns: tuple[str, ...] = _MODULES) -> DesiredState:
    """A program's modules in a folder of the machine."""
    modules = sorted(module for pattern in patterns for module in _ROOT.glob(pattern))
    files = tuple(File(f"{folder}/{module.relative_to(_ROOT)}", module.read_bytes()) for module in modules)
    parents = {str(parent) for file in files for parent in PurePosixPath(file.path).parents}
    return DesiredState(
        directories=tuple(Directory(path) for path in sorted(parents) if path.startswith(folder)), files=files
    )


def alerts_file(path: str, alerts: Alerts, place: tuple[str, str, str], control_planes: Mapping[str, str]) -> File:
    """The settings for the environment, component and machine in `place`. Raises `Refusal` for a bad address."""
    webhook, heartbeat = (read_secret_url(url) if url else "" for url in (alerts.webhook, alerts.heartbeat))
    settings = Settings(*place, webhook, alerts.format, heartbeat, dict(control_planes))
    return secret_file(path, f"{json.dumps(asdict(settings), indent=2)}\n".encode())
