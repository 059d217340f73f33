"""The settings of the duty that sends alerts, for clusters and Docker hosts."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict

from core.agent.alerts.settings import AlertSettings
from core.cluster.spec.blueprint import secret_file
from core.machines.state import File
from core.model.schema.duties import Alerts
from core.store.secrets import read_secret_url


def alerts_file(path: str, alerts: Alerts, place: tuple[str, str, str], control_planes: Mapping[str, str]) -> File:
    """The settings for the environment, component and machine in `place`. Raises `Refusal` for a bad address."""
    webhook, heartbeat = (read_secret_url(url) if url else "" for url in (alerts.webhook, alerts.heartbeat))
    settings = AlertSettings(*place, webhook, alerts.format, heartbeat, dict(control_planes))
    return secret_file(path, f"{json.dumps(asdict(settings), indent=2)}\n".encode())
