"""Regular maintenance of an environment, and the rotation of its keys."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from contextlib import nullcontext

from core.api.home.foreground import Outcome
from core.api.home.maintenance import Destination, Retention
from core.api.home.printer import Printer
from core.backend.records import Records
from core.backend.runs.foreground import ForegroundRuns
from core.cluster.etcd.snapshots import cluster_of
from core.engine.downtime import combined
from core.engine.lock import hold_lock
from core.environment.backups.freshness import record_schedule
from core.environment.backups.scheduled.keeping import keep_small_part
from core.environment.backups.writing import SAVING_VOLUMES, scheduled_file, write_scheduled_backup
from core.environment.downtime.measuring import Measurement
from core.environment.machine_ownership import foreign_owners
from core.environment.maintenance import MaintenanceSession, health_result, renewal_due
from core.environment.rotation import refuse_rotation, renewal, rotation
from core.environment.status.summary import live_status
from core.environment.status.undeployed import undeployed
from core.operations.journaling import OpenEntry
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import did_you_mean


class Maintenance:
    """Implements `MaintenanceApi`; its runs are those of `foreground`, so that they can be cancelled there."""

    def __init__(self, records: Records, foreground: ForegroundRuns) -> None:
        self._records = records
        self._foreground = foreground

    async def maintain(
        self, environment: str, printer: Printer, keep: Retention, destination: Destination | None = None
    ) -> Outcome:
        """Do every part of the maintenance, with a report line for each. A failed part does not stop the others.

        Raises:
            Refusal: another run is active, or the environment was never deployed.
        """
        declared, command = self._records.deployed(environment), f"gondolier maintain {environment}"
        with self._records.journal.entry(
            "maintain", environment=environment, subject=environment, command=command
        ) as entry:
            async with self._records.context(declared, interactive=False) as context:
                context.keep_as_installed()
                outcome = await self._do(MaintenanceSession(context, printer, keep), destination, entry)
            entry.text = outcome.message
            return outcome

    async def _do(self, session: MaintenanceSession, destination: Destination | None, entry: OpenEntry) -> Outcome:
        context, store = session.context, self._records.store
        async with hold_lock(store, context.name):
            record_schedule(store, context.name, writes_backups=destination is not None)
            await context.observe()
            due = any([await renewal_due(cluster) for cluster in context.clusters.values()])
            # etcd gives no snapshot while its certificates are expired.
            unsaved = await session.take_snapshots(context.clusters, retry_later=due)
        if due and (renewed := await self._renew(session, entry)) and renewed.state == "cancelled":
            return renewed
        try:
            async with hold_lock(store, context.name):
                await session.take_snapshots(unsaved)
                if destination is not None:
                    await session.run("", self._back_up(session, destination))
                if not foreign_owners(context):
                    await keep_small_part(store, context.name, session.report, prune=True)
                await session.check_clusters(may_change=self._may_change(context.name))
        except Refusal as refusal:
            session.fail("", str(refusal))
        status = await live_status(context, self._records.record(context.name))
        for warning in undeployed(context.name, status.components):
            session.report(warning, "warning")
        session.record(health_result(status))
        entry.errors[:] = session.failed
        simulated, downtimes = context.cloud.simulated, combined(session.downtimes)
        if session.failed:
            return Outcome("failed", "\n".join(["needs attention:", *session.failed]), simulated, downtimes)
        return Outcome("succeeded", f"{context.name} is well", simulated, downtimes)

    async def _back_up(self, session: MaintenanceSession, destination: Destination) -> str:
        """Write the backup under its own journal entry, because it counts even if another part fails."""
        name = session.context.name
        file = await scheduled_file(destination.directory, name)
        options = [] if destination.volumes else ["--no-volumes"]
        command = shlex.join(["gondolier", "backup", name, str(file.absolute()), *options])
        with self._records.journal.entry("backup", environment=name, subject=name, command=command) as entry:
            interlude = Measurement(session.context, session.report)
            async with interlude.during(SAVING_VOLUMES, mends=False) if destination.volumes else nullcontext():
                entry.text = await write_scheduled_backup(
                    session.context, file, session.snapshots, destination, session.retention, report=session.report
                )
            session.downtimes += interlude.verdict.downtimes
            if interlude.verdict.trouble:
                session.fail("", interlude.verdict.trouble)
            unsaved = session.context.clusters.keys() - set(map(cluster_of, session.snapshots))
            entry.errors.extend(f"the backup has no snapshot of {cluster}" for cluster in sorted(unsaved))
        return entry.text

    async def _renew(self, session: MaintenanceSession, entry: OpenEntry) -> Outcome | None:
        """Renew the certificates that are due; None if that could not begin."""
        context = session.context
        try:
            self._refuse_change(context.name, [""])
            run = await renewal(context)
            outcome = await self._foreground.execute(context, run, session.printer, entry)
        except (Trouble, OSError) as trouble:
            session.fail("", f"certificates were not renewed: {trouble}")
            return None
        session.downtimes += outcome.downtimes
        if not outcome.good:
            session.failed.append(outcome.message)
        return outcome

    def _refuse_change(self, environment: str, places: Iterable[str]) -> None:
        self._records.require_writable(environment)
        for place in places:
            self._records.refuse_guarded("deploy", environment, place)

    def _may_change(self, environment: str) -> bool:
        try:
            self._refuse_change(environment, [""])
        except Refusal:
            return False
        return True

    async def rotate(self, environment: str, cluster: str, keys: str, printer: Printer) -> Outcome:
        """Exchange the authorities or the encryption key of a cluster, or of all clusters.

        Raises:
            NotFound: there is no such cluster.
        """
        declared = self._records.deployed(environment)
        names = [component.name for component in declared.clusters() if cluster in ("", component.name)]
        if not names:
            fix = did_you_mean(cluster, (component.name for component in declared.clusters()))
            raise NotFound(f"there is no cluster {cluster} in environment {environment}".replace("  ", " "), fix=fix)
        self._refuse_change(environment, [cluster, *names])
        target = f"{environment}/{cluster}" if cluster else environment
        with self._records.journal.entry(
            f"rotate-{keys}", environment=environment, subject=target, command=f"gondolier rotate {target} {keys}"
        ) as entry:
            async with self._records.context(declared) as context:
                context.keep_as_installed()
                await refuse_rotation(context)
                return await self._foreground.execute(context, rotation(context, keys, names), printer, entry)
