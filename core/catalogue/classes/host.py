"""The interface of an application's host: a pod of a cluster, or a standalone Docker host."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from core.engine.step import Report
from core.model.ports.endpoint import Endpoint
from core.model.schema.container import Application


class DockerContainerHost(Protocol):
    """A pod or Docker host whose applications can be managed individually.

    These changes are not saved in the document, so the next deployment undoes them.
    """

    @property
    def name(self) -> str:
        """The component's name."""
        ...

    @property
    def scope_id(self) -> str:
        """The same for all hosts that reach each other in scope `internal`: the cluster's name, or the host's own."""
        ...

    async def host(self, application: Application, report: Report) -> Sequence[Endpoint]:
        """Deploy an application, or update the one with this name, and return its endpoints.

        Raises:
            Refusal, Trouble: the same errors as in a deployment.
        """
        ...

    async def delete(self, application: str, report: Report) -> None:
        """Remove an application with its services and endpoints, but not its data."""
        ...

    def endpoints(self, application: str) -> Sequence[Endpoint]:
        """An application's last recorded endpoints."""
        ...
