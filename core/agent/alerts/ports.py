"""Asks each published port the way that its visitors do."""

from __future__ import annotations

from collections.abc import Iterator

from core.agent.alerts.alerts import WatchedMachine
from core.agent.alerts.settings import Targets
from core.agent.alerts.window import Fault
from core.agent.common.probe import Answer, Request
from core.agent.common.records import JSON


def port_faults(machine: WatchedMachine, targets: Targets) -> Iterator[Fault]:
    """A port is down if no gateway serves it. A gateway that fails where another serves is one fault for all ports."""
    checks = [check for by_gateway in targets.ports.values() for check in by_gateway.values()]
    problems = map(_problem, checks, machine.probe([Request(**check["request"]) for check in checks]))
    for title, by_gateway in targets.ports.items():
        failing = {gateway: problem for gateway in by_gateway if (problem := next(problems))}
        if failing and len(failing) == len(by_gateway):
            yield Fault(f"port {title}", "down", f"{title}: {next(iter(failing.values()))}")
            continue
        for gateway, problem in failing.items():
            yield Fault(f"gateway {gateway}", "degraded", f"{gateway} does not serve {title}: {problem}")


def _problem(check: JSON, answer: Answer) -> str:
    if check["must_exist"] and answer.no_route:
        return "the ingress controller has no route to it"
    return "" if answer.served else answer.text
