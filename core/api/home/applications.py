"""The interface for the logs and resource usage of deployed applications."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from typing import Protocol

from core.api.logs import LogRecord
from core.api.status import UsageStatus


class HostLogsApi(Protocol):
    """The logs of applications on Docker hosts; `live` covers those of clusters."""

    def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncIterator[Sequence[LogRecord]]:
        """The log of an application of a Docker host ("" for all), in batches ordered by time; then follows new lines.

        `since` and `tail` are as in `LogQuery`. In the records, the host takes the place of the cluster and the
        application that of the pod.
        """
        ...


class ApplicationsApi(HostLogsApi, Protocol):
    """Applications by their names in the document; `place` is "COMPONENT" or "COMPONENT/APPLICATION"."""

    def logs(
        self, environment: str, place: str, follow: bool = True, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[LogRecord, None]:
        """The log of a pod's replicas or of a Docker host's containers, oldest first.

        `since` and `tail` are as in `LogQuery`, but `tail` may be 0.
        """
        ...

    async def usage(self, environment: str, place: str) -> Sequence[UsageStatus]:
        """The resource usage of a Docker host's containers."""
        ...
