"""The logs, resource usage, passwords and shells of deployed applications."""

from __future__ import annotations

import time
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import AsyncExitStack, aclosing, asynccontextmanager

from core.api.home.applications import Profile
from core.api.logs import LogRecord
from core.api.objects import ClusterRef
from core.api.status import UsageStatus
from core.api.terminal import Terminal
from core.backend.jobs import Jobs
from core.backend.pod_logs import pod_log
from core.environment.applications.profiles import profile_of
from core.environment.applications.variables import value_sources
from core.environment.checks.deployed import requiring_deployment
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.actions import description_of_host, log_of_host, running_host, usage_of_host
from core.kube.logs.lines import LogItem
from core.kube.logs.merging import LogOptions, sort_records
from core.kube.logs.merging import Records as LogRecords
from core.model.ports.connections import ApplicationHost
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal
from core.workloads.docker.shell import open_shell
from core.workloads.variables import Resolver


class Applications(Jobs):
    """Implements `ApplicationsApi`."""

    async def profile(self, environment: str, place: str) -> Profile:
        declared = self._records.deployed(environment)
        component, application = self._records.application_host(declared, place)
        return profile_of(self._records.store, declared, component.name, application)

    async def logs(
        self, environment: str, place: str, follow: bool = True, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[LogRecord, None]:
        declared = self._records.deployed(environment)
        component, application = self._records.application_host(declared, place)
        # A log is resumed after its last line, so one existing line is read even if none is wanted.
        options = LogOptions(application, _beginning(since), 1 if tail == 0 else tail)
        records, is_skipping = LogRecords(ClusterRef(environment, component.name)), tail == 0
        async with (
            self._records.context(declared) as context,
            aclosing(await _open_log(context, component, options, follow)) as batches,
        ):
            async for batch in batches:
                for item in () if is_skipping else batch:
                    yield records.of(item)
                # An empty batch ends the existing lines of pods; those of a host fit into its first one.
                is_skipping = is_skipping and bool(batch) and isinstance(component, KubernetesPod)

    async def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[Sequence[LogRecord], None]:
        records = LogRecords(ClusterRef(environment, host))
        async with self._records.context(self._records.deployed(environment)) as context:
            log = log_of_host(context, host, application, True, since=_beginning(since), tail=tail)
            async with aclosing(log) as batches:
                async for batch in batches:
                    yield sort_records([[records.of(item) for item in batch]])

    async def usage(self, environment: str, place: str) -> list[UsageStatus]:
        """The resource usage of a Docker host's containers; `place` is as for `logs`."""
        declared = self._records.deployed(environment)
        component, application = self._records.application_host(declared, place)
        if isinstance(component, KubernetesPod):
            fix = "the console shows it for pods, if the cluster serves metrics"
            raise Refusal("resource usage is available for Docker hosts only", where=component.name, fix=fix)
        async with self._records.context(declared) as context:
            return await usage_of_host(context, component.name, application)

    async def describe(self, environment: str, place: str) -> str:
        declared = self._records.deployed(environment)
        component, application = self._records.application_host(declared, place)
        if isinstance(component, KubernetesPod):
            raise Refusal("this is not a Docker host", where=component.name, fix="describe one of its pods")
        async with self._records.context(declared) as context:
            return await description_of_host(context, component.name, application)

    async def passwords(self, environment: str, place: str) -> dict[str, str]:
        async with self._records.context(self._records.deployed(environment), interactive=False) as context:
            # Use the context's document: only it has the variables of catalogue entries.
            host, chosen = self._records.application_host(context.environment, place)
            self._records.refuse_guarded("passwords", environment, place)
            resolver = Resolver(value_sources(context), host, generate=False)
            with self._records.journal.entry("reveal", environment=environment, subject=f"passwords of {place}"):
                return {
                    f"{application.name}/{variable}": password
                    for application in host.applications
                    if chosen in ("", application.name)
                    for variable, password in resolver.generated(application).items()
                }

    @asynccontextmanager
    async def shell(self, environment: str, place: str) -> AsyncIterator[Terminal]:
        declared = self._records.deployed(environment)
        host, application = self._records.application_host(declared, place)
        self._records.refuse_guarded("container-shell", environment, place)
        async with self._records.context(declared) as context, AsyncExitStack() as session:
            with self._records.journal.entry("shell", environment=environment, subject=f"{environment}/{place}"):
                opening = open_shell(await running_host(context, host.name), application)
                terminal = await session.enter_async_context(opening)
            yield self._hosted(terminal)


async def _open_log(
    context: EnvironmentContext, component: ApplicationHost, options: LogOptions, follow: bool
) -> AsyncGenerator[Sequence[LogItem], None]:
    if not isinstance(component, KubernetesPod):
        return log_of_host(context, component.name, options.container, follow, since=options.since, tail=options.tail)
    await context.observe()
    with requiring_deployment(component.cluster):
        api = await context.api(component.cluster)()
    return pod_log(api, context.tenant, component.name, options, follow)


def _beginning(since: float | None) -> int | None:
    """The time so many seconds ago, in nanoseconds since the epoch."""
    return None if since is None else max(0, int((time.time() - since) * 1e9))
