"""The repair of one machine, for a server: a restart, and if that does not help, a replacement."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass, replace
from functools import partial

from core.api.home.foreground import Outcome
from core.api.home.orders import REPAIR
from core.api.home.printer import Printer
from core.api.status import ComponentStatus
from core.backend.records import Records
from core.backend.runs.foreground import ForegroundRuns
from core.cluster.nodes.spreading import spread
from core.cluster.updates.displaced import note_all_displaced
from core.cluster.updates.node_update import is_ready
from core.engine.downtime import combined
from core.engine.lock import hold_lock
from core.engine.step import Level
from core.engine.witness import Verdict
from core.environment.context import EnvironmentContext
from core.environment.downtime.measuring import Measurement
from core.environment.kinds import KINDS
from core.environment.kinds.probing import PROBE_TIMEOUT
from core.environment.machine_ownership import refuse_foreign_machines
from core.environment.repair import policy
from core.environment.repair.objections import declared_repair, refuse_repair
from core.environment.repair.scope import limit_to_replacement
from core.environment.runs import REPLACE
from core.machines import operating_system
from core.model.schema.cluster import KubernetesCluster, Repair
from core.providers.base import RestartsMachines
from core.support.errors import Trouble

_POLL_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class MachineRepair:
    """Restarts a machine, and replaces it if that does not help.

    The machine's state is checked again before each of the two, because the task may have waited in the queue.
    """

    records: Records
    foreground: ForegroundRuns
    printer: Printer
    environment: str
    cluster: str
    machine: str

    async def run(self) -> Outcome:
        """Raises `Refusal` if the repair may not begin."""
        records, name, place = self.records, self.environment, f"{self.cluster}/{self.machine}"
        with records.journal.entry(REPAIR, environment=name, subject=f"{name}/{place}") as entry:
            records.require_writable(name)
            records.refuse_guarded(REPLACE, name, place)
            async with records.context(records.deployed(name), interactive=False) as context:
                address = self._public_address(context)
                outcome = self._with_addresses(await self._repair(context), address, self._public_address(context))
            entry.text, entry.cancelled = outcome.message, outcome.state == "cancelled"
            entry.errors += [] if outcome.good else [outcome.message]
            return outcome

    def _public_address(self, context: EnvironmentContext) -> str:
        """The recorded address at which clients reach this machine; "" if they do not, or all gateways share one."""
        cluster, record = self._declared(context)[0], context.store.machines.get(self.environment, self.machine)
        role = "control-plane" if "gateway" in cluster.extra_roles() else "gateway"
        if record is None or record.role != role or cluster.gateways.address:
            return ""
        return record.floating or record.address or ""

    def _with_addresses(self, outcome: Outcome, old: str, new: str) -> Outcome:
        """The outcome, whose message is the event's text, with both addresses if the public one has changed."""
        if not (old and new) or old == new:
            return outcome
        text = f"its public address changed from {old} to {new}: change the DNS records and clients that use it"
        return replace(outcome, message=f"{outcome.message}; {text}")

    async def _repair(self, context: EnvironmentContext) -> Outcome:
        if (status := await self._status_if_away(context)) is None:
            return Outcome("succeeded", f"{self.machine} is back by itself", context.cloud.simulated)
        restart = Measurement(context, self._report)
        try:
            async with restart.during(f"{self.machine} restarted"):
                if await self._restart(context):
                    await self._wait_until_ready(context)
                    status = await self._status_if_away(context)
                if status is None:
                    await self._spread(context)
                else:
                    restart.impatient.set()
            back = Outcome("succeeded", f"{self.machine} is back after a restart", context.cloud.simulated)
            outcome = back if status is None else await self._replace(context, status)
        except Trouble as trouble:
            outcome = self._left_to_a_person(context, str(trouble))
        return _with_verdict(outcome, restart.verdict)

    def _declared(self, context: EnvironmentContext) -> tuple[KubernetesCluster, Repair]:
        return declared_repair(context.environment, self.cluster)

    async def _status_if_away(self, context: EnvironmentContext) -> ComponentStatus | None:
        """The cluster's status, None if the machine is not away. Raises `Refusal` if it may not be repaired."""
        cluster, _ = self._declared(context)
        await context.observe(PROBE_TIMEOUT)
        refuse_foreign_machines(context)
        status = await KINDS[cluster.kind].probe(context, cluster)
        if status.seen is None and self.machine not in policy.away_machines(cluster, status):
            return None
        refuse_repair(context.store, context.environment, status, self.machine)
        return status

    async def _restart(self, context: EnvironmentContext) -> bool:
        """Restart the machine over SSH if it answers, else through its provider. Returns False if neither can."""
        async with hold_lock(context.store, context.name):
            if self.machine in context.facts:
                self._report(f"rebooting {self.machine}, whose node is not ready")
                connection = await context.connections.get(self.machine)
                await operating_system.reboot(connection, await operating_system.observe_boot(connection))
            elif isinstance(context.cloud, RestartsMachines) and self.machine in context.machines:
                self._report(f"restarting {self.machine}, which does not answer")
                await context.cloud.restart(self.machine, self._report)
            else:
                self._report(f"{self.machine} does not answer, and its provider cannot restart it")
                return False
        return True

    async def _wait_until_ready(self, context: EnvironmentContext) -> None:
        end, cluster = time.monotonic() + self._declared(context)[1].after, context.clusters[self.cluster]
        while time.monotonic() < end:
            if any(map(is_ready, await cluster.listed("/api/v1/nodes", f"metadata.name={self.machine}"))):
                return
            await asyncio.sleep(_POLL_SECONDS)

    async def _spread(self, context: EnvironmentContext) -> None:
        async with hold_lock(context.store, context.name):
            note_all_displaced(context.clusters[self.cluster])
            await spread(context.clusters[self.cluster], self._report)

    async def _replace(self, context: EnvironmentContext, status: ComponentStatus) -> Outcome:
        cluster, is_kept = self._declared(context)[0], context.cloud.keeps_machines
        if reason := policy.replacement_objection(cluster, status, self.machine, is_kept=is_kept):
            return self._left_to_a_person(context, reason)
        self._report(f"replacing {self.machine}")
        limit, place = partial(limit_to_replacement, machine=self.machine), f"{self.cluster}/{self.machine}"
        outcome = await self.foreground.act(self.environment, place, REPLACE, self.printer, prepare=limit)
        if outcome.state == "failed":
            return replace(self._left_to_a_person(context, outcome.message), downtimes=outcome.downtimes)
        if not outcome.good:
            return outcome
        await context.observe(PROBE_TIMEOUT)
        spreading = Measurement(context, self._report)
        async with spreading.during(f"the replicas of {self.cluster} were spread"):
            await self._spread(context)
        return _with_verdict(replace(outcome, message=f"{self.machine} was replaced"), spreading.verdict)

    def _left_to_a_person(self, context: EnvironmentContext, reason: str) -> Outcome:
        command = policy.command_for(self.environment, self.cluster, self.machine)
        return Outcome(
            "failed", f"{self.machine} needs a person, who can run {command}: {reason}", context.cloud.simulated
        )

    def _report(self, text: str, level: Level = "info") -> None:
        self.printer.line(self.cluster, self.machine, level, text)


def _with_verdict(outcome: Outcome, verdict: Verdict) -> Outcome:
    """Add what a part of the repair has cost; a repair after which visitors are not served has failed."""
    outcome = replace(outcome, downtimes=combined([*verdict.downtimes, *outcome.downtimes]))
    return (
        replace(outcome, state="failed", message=f"{outcome.message}, but {verdict.trouble}")
        if verdict.trouble
        else outcome
    )
