"""The state of a gateway: the statistics of HAProxy, and the published ports as reported by the agent."""

from __future__ import annotations

import asyncio
import json
import time
from datetime import datetime
from typing import Any

from core.api.views import GatewayView, PublicationView
from core.cluster.daemons.gateway import STATUS
from core.cluster.daemons.haproxy_statistics import COMMAND, HaproxyStatus, parse
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_NOTHING = HaproxyStatus("", 0, 0, 0, 0, ())


async def gateway_view(connection: Connection) -> GatewayView:
    """The state of a gateway; `trouble` has the errors if parts of it cannot be read.

    Raises:
        Trouble: the machine does not answer, or its agent has not reported yet.
    """
    raw, (haproxy, trouble) = await asyncio.gather(connection.read(STATUS), _haproxy(connection))
    if raw is None:
        raise Trouble("the gateway agent has not reported yet", where=connection.name, fix="deploy the environment")
    return build_view(connection.name, raw, haproxy, trouble, time.time())


def build_view(name: str, raw: bytes, haproxy: HaproxyStatus, trouble: str, now: float) -> GatewayView:
    """Combine the status file of the agent (`raw`) with the status of HAProxy.

    Raises:
        Trouble: the status file cannot be read.
    """
    try:
        status = json.loads(raw)
        reload = status.get("last_reload") or {}
        errors = [trouble, status["api"].get("error") or "", *status.get("errors", ())]
        return GatewayView(
            name=name,
            version=haproxy.version,
            uptime=haproxy.uptime,
            connections=haproxy.connections,
            connections_limit=haproxy.connections_limit,
            rate=haproxy.rate,
            proxies=haproxy.proxies,
            publications=tuple(_publication(row) for row in status["services"]),
            reload_reason=reload.get("reason", ""),
            reloaded=_seconds(reload.get("at")),
            api_connected=bool(status["api"]["connected"]),
            trouble="; ".join(error for error in errors if error),
            taken=now,
        )
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise Trouble(f"the report of the gateway agent cannot be read: {error}", where=name) from None


async def _haproxy(connection: Connection) -> tuple[HaproxyStatus, str]:
    try:
        result = await connection.run(COMMAND, timeout=10)
        return parse(result.stdout), ""
    except (Trouble, ValueError) as error:
        return _NOTHING, f"HAProxy socket: {error}"


def _publication(row: dict[str, Any]) -> PublicationView:
    served = row["port"] if row["state"] == "served" else None
    service = f"{row['namespace']}/{row['name']}"
    return PublicationView(service, row["port"], row["protocol"], served, row["state"], row.get("message", ""))


def _seconds(stamp: str | None) -> float | None:
    return None if not stamp else datetime.fromisoformat(stamp.replace("Z", "+00:00")).timestamp()
