"""The condition that says when the machines' alerts do not arrive, since they cannot say that themselves."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from dataclasses import replace

from core.agent.alerts.ledger import Ledger, decode, newest
from core.agent.alerts.settings import LEDGER_OF_HOSTS, LEDGER_OF_NODES
from core.api.status import ComponentStatus, ConditionStatus
from core.environment.context import EnvironmentContext, MachineOwner
from core.providers.machine_context import Node
from core.support.errors import Trouble

_TIMEOUT = 3.0


async def with_alerts(
    context: EnvironmentContext, owner: MachineOwner, nodes: Sequence[Node], probe: Awaitable[ComponentStatus]
) -> ComponentStatus:
    """The probed status, with `AlertsDelivered` while a receiver fails; `nodes` are the machines that may send."""
    senders = [node for node in nodes if owner.alerts and node.name in context.facts]
    status, ledgers = await asyncio.gather(probe, asyncio.gather(*(_ledger(context, node) for node in senders)))
    failures = [f"`alerts.{field}` fails: {text}" for field, text in newest(Ledger(), *ledgers).failures.items()]
    if not failures:
        return status
    message = f"{'; '.join(failures)}; check the URL, and that the machines may reach it"
    condition = ConditionStatus("AlertsDelivered", "False", "Failing", message)
    return replace(status, conditions=(*status.conditions, condition))


async def _ledger(context: EnvironmentContext, node: Node) -> Ledger:
    """A machine that fails has a condition of its own."""
    with suppress(Trouble, OSError):
        async with asyncio.timeout(_TIMEOUT):
            connection = await context.connections.get(node.name)
            content = await connection.read(LEDGER_OF_NODES if node.is_control_plane else LEDGER_OF_HOSTS)
            return decode((content or b"").decode(errors="replace"))
    return Ledger()
