"""Whether a gateway serves, and which Services it publishes; no I/O."""

from __future__ import annotations

import json
from dataclasses import dataclass

from core.machines.unit_difference import RUNNING

_UNPUBLISHED_STATES = ("clash", "invalid", "reserved")
"""The agent's states for Service ports that it refuses to publish, regardless of the Service's pods."""

_API_LOST = "its agent cannot reach the API and keeps the last published state: {}"


@dataclass(frozen=True, slots=True)
class PublishingStatus:
    """The state of one gateway: what it serves, and its `problem`, empty if it serves.

    `unpublished` lists Services with invalid requests, which are no failure of the gateway. With `api_lost`, the agent
    keeps the last published state.
    """

    served: str = ""
    problem: str = ""
    unpublished: tuple[str, ...] = ()
    api_lost: bool = False


def read_publishing_status(haproxy: str, status: bytes | None, ailment: str = "") -> PublishingStatus:
    """A gateway's state, from HAProxy's unit state and the agent's status file (None if it is missing).

    The file of an agent with an `ailment` only says what was served once.
    """
    if haproxy not in RUNNING:
        return PublishingStatus(problem=f"haproxy is {haproxy}")
    if status is None:
        return PublishingStatus(problem="its agent has not reported yet")
    report = json.loads(status)
    rows = report["services"]
    unpublished = tuple(
        f"service {row['namespace']}/{row['name']} is not published: {row['message']}"
        for row in rows
        if row["state"] in _UNPUBLISHED_STATES
    )
    count = len(rows) - len(unpublished)
    served = f"{count} published port{'' if count == 1 else 's'}"
    if ailment:
        return PublishingStatus(
            f"{served} (last known state)", f"its agent is {ailment}, so HAProxy learns of no change"
        )
    if not report["api"]["connected"]:
        error = report["api"].get("error", "")
        served += " (last known state)"
        return PublishingStatus(served, _API_LOST.format(error), unpublished, api_lost=True)
    return PublishingStatus(served, "; ".join(report.get("errors", ())), unpublished)
