"""The logs and resource usage of deployed applications."""

from __future__ import annotations

import time
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

from core.api.logs import LogRecord
from core.api.objects import ClusterRef
from core.api.status import UsageStatus
from core.backend.pod_logs import lines_of, pod_log
from core.backend.records import Records
from core.environment.checks.deployed import requiring_deployment
from core.environment.docker_hosts.actions import log_of_host, usage_of_host
from core.kube.logs.merging import Records as LogRecords
from core.kube.logs.merging import sort_records
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal


class Applications:
    """Implements `ApplicationsApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records

    async def logs(self, environment: str, place: str, follow: bool = True) -> AsyncGenerator[str, None]:
        """The log lines of a KubernetesPod's replicas or of a Docker host's containers, each after its source's name.

        `place` is "COMPONENT" or "COMPONENT/APPLICATION".
        """
        declared = self._records.deployed(environment)
        component, application = self._records.application_host(declared, place)
        async with self._records.context(declared) as context:
            if isinstance(component, KubernetesPod):
                await context.observe()
                with requiring_deployment(component.cluster):
                    api = await context.api(component.cluster)()
                log = pod_log(api, context.tenant, component.name, application, follow)
            else:
                log = log_of_host(context, component.name, application, follow)
            async with aclosing(log) as batches, aclosing(lines_of(batches)) as lines:
                async for line in lines:
                    yield line

    async def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[Sequence[LogRecord], None]:
        begin = None if since is None else int((time.time() - since) * 1e9)
        records = LogRecords(ClusterRef(environment, host))
        async with self._records.context(self._records.deployed(environment)) as context:
            log = log_of_host(context, host, application, True, since=begin, tail=tail)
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
