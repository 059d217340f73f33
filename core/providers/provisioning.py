"""The first steps of every machine: create it, wait for SSH, and check that it can be used."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Sequence
from functools import partial

from core.agent.common.quantities import size_text
from core.engine.step import Change, Report, Step
from core.machines.facts import gather_host
from core.machines.gauges import APT, run_watched
from core.machines.observed import HostFacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import LoginRefused
from core.model.phases import Phase
from core.providers.base import MachineSpec, ManagesNetwork
from core.providers.machine_context import MachineContext, Node, single_change
from core.providers.systems import DISTRIBUTIONS, SUPPORTED
from core.support.deadlines import Figures, moved
from core.support.errors import Refusal, Trouble, Unreachable

MAX_CLOCK_SKEW = 60.0
"""Seconds that a machine's clock may differ from ours; certificates are backdated by more than that."""

CONSOLE_LINES = 20
"""Lines of a machine's console that are shown when SSH does not answer."""

_WAIT_FOR_FIRST_BOOT = "if command -v cloud-init >/dev/null; then cloud-init status --wait; fi"
"""Waits for cloud-init, which also holds the package manager's lock during the first boot."""

_BOOT_TIMEOUT = 240
"""Seconds in which a booting machine must get further."""

_NUMBERS = re.compile(r"\S*\d\S*|[ \t*]+")
"""What differs between two showings of a line: words with a digit, and the spaces and stars of systemd's spinner."""

MIN_FREE_SPACE = 2 * 1024**3
"""Bytes that must be free on a machine's root file system."""


def create_step(context: MachineContext, node: Node, spec: Callable[[Node], MachineSpec]) -> Step:
    """The step that creates the machine."""

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return single_change("create", f"machine {node.name}", node.address or "address given by the provider")
        return [] if context.is_recorded(node) else single_change("update", f"record of machine {node.name}")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        report(f"creating machine {node.name}" if changes[0].action == "create" else f"looking up {node.name}")
        # The identity is stored first, so that a machine created by a killed run is recognised as ours.
        context.store.machines.upsert(context.identity(node))
        machine = await context.cloud.create(spec(node), report)
        context.record(node, machine)
        report(f"machine {node.name} is running at {machine.address}")

    return context.step(Phase.CREATE, f"create {node.name}", probe, apply, node=node, deadline=900)


def ssh_step(context: MachineContext, node: Node) -> Step:
    """The step that waits for SSH with the pinned host key, checks the machine, and marks it as ours."""

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return single_change("wait", f"SSH on {node.name}")
        try:
            facts = await _gather_facts(context, node)
        except Unreachable as trouble:
            return single_change("wait", f"SSH on {node.name}", trouble.what)
        return context.ownership.changes(context.component, node.name, facts)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection = await context.connect(node)
        for change in changes:
            if change.action == "wait" and change.after:
                report(f"waiting for {node.name} to answer over SSH: {change.after}")
        try:
            await connection.wait(_BOOT_TIMEOUT, partial(_console_lines, context, node))
        except (Unreachable, LoginRefused) as no_ssh:
            raise await _error_with_console(context, node, no_ssh) from no_ssh
        moved()
        await run_watched(connection, _WAIT_FOR_FIRST_BOOT, APT, timeout=_BOOT_TIMEOUT)
        facts = await _gather_facts(context, node)
        report(f"{node.name} answers: {facts.os}, {facts.arch}, kernel {facts.kernel}")
        if warning := context.check(node.name, facts):
            report(f"{node.name} has {facts.os}: {warning}", "warning")
        await context.ownership.claim(connection, context.component, node.name, facts, report)

    return context.step(Phase.SSH, f"reach {node.name}", probe, apply, node=node)


async def _console_lines(context: MachineContext, node: Node) -> Figures:
    """The lines on a machine's console without their numbers: a boot shows new ones, a boot loop does not."""
    console = await context.cloud.console(node.name) if isinstance(context.cloud, ManagesNetwork) else ""
    return dict.fromkeys(_NUMBERS.sub("", console).splitlines(), 1)


async def _error_with_console(context: MachineContext, node: Node, no_ssh: Trouble) -> Trouble:
    """The error for a machine without SSH, with the end of its console if the provider offers one."""
    try:
        console = await context.cloud.console(node.name) if isinstance(context.cloud, ManagesNetwork) else ""
    except Trouble as trouble:
        console = f"the console cannot be read: {trouble}"
    if not console.strip():
        return no_ssh
    lines = "\n".join(console.rstrip().splitlines()[-CONSOLE_LINES:])
    fix = "check the console, the security groups and the routes"
    return Trouble(f"{no_ssh.what}; the console ends with:\n{lines}\n", where=node.name, fix=fix)


async def _gather_facts(context: MachineContext, node: Node) -> HostFacts:
    facts = await inspect_host(node.name, await context.connect(node))
    context.ownership.require_ownership(context.component, node.name, context.display_name(node), facts)
    context.check(context.display_name(node), facts)
    context.record_facts(node, facts)
    return facts


async def inspect_host(name: str, connection: Connection) -> HostFacts:
    """Gather a machine's facts. Raises `Refusal` if it cannot be used."""
    started = time.time()
    facts = await gather_host(connection)
    check_host(name, facts, (started + time.time()) / 2)
    return facts


def check_host(name: str, facts: HostFacts, now: float) -> None:
    """Raises `Refusal` if the machine cannot be used."""
    if facts.os_id not in DISTRIBUTIONS:
        raise Refusal(f"{facts.os} is not supported", where=name, fix=f"use one of {SUPPORTED}")
    if facts.arch not in ("x86_64", "aarch64"):
        raise Refusal(f"architecture {facts.arch} is not supported", where=name, fix="use x86_64 or aarch64")
    skew = facts.clock - now
    if abs(skew) > MAX_CLOCK_SKEW:
        raise Refusal(f"the clock differs from ours by {skew:.0f} s", where=name, fix="set up NTP on the machine")
    if facts.free_root < MIN_FREE_SPACE:
        raise Refusal(
            f"only {size_text(facts.free_root)} are free on /", where=name, fix="free some space: 2.15 GB are needed"
        )
