"""The base class of applications defined in Python: their container, and hooks around their installation."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar

from core.catalogue.classes.container import Description, DockerContainer
from core.catalogue.classes.host import DockerContainerHost
from core.engine.step import Report
from core.model.ports.endpoint import Endpoint
from core.model.schema.container import Application
from core.model.schema.env_values import ConnectionPart, ConnectionValue
from core.model.schema.scope import Protocol
from core.store.vault import MarkedSecret


@dataclass(frozen=True, slots=True)
class Installation:
    """A current installation; `report` adds lines to the deployment's report, which must not contain secrets.

    `variables` are the container's variables with their current values; `host` is the application's host. `reached`
    returns the address and port of a connection's target, as seen from the container.
    """

    host: DockerContainerHost
    application: Application
    variables: Mapping[str, str | MarkedSecret]
    report: Report
    reached: Callable[[ConnectionValue], tuple[str, int]]

    @property
    def endpoints(self) -> Sequence[Endpoint]:
        """The application's endpoints; none before its first installation."""
        return self.host.endpoints(self.application.name)

    def variable(self, name: str) -> str:
        """The value of one of the container's variables; for a secret, its text."""
        value = self.variables[name]
        return value.text if isinstance(value, MarkedSecret) else value


class DockerApplication(ABC):
    """The base class of applications defined in Python; each use creates a new instance, so instances keep no state.

    `entry` has the fields of a catalogue entry, except `application` and `pods`: id, title, category, tags,
    description, licence, image, parameters, reports.
    """

    entry: ClassVar[Mapping[str, Any]]

    @abstractmethod
    def container(self, description: Description) -> DockerContainer:
        """The container; always the same for the same description and without I/O, because a difference is a change."""

    async def installation_started(self, installation: Installation) -> None:  # noqa: B027 – most do nothing here
        """Called before the container is created or changed; an exception stops the installation."""

    async def installation_finished(self, installation: Installation) -> None:  # noqa: B027 – the same
        """Called when the container is ready and its endpoints are known; called again if the run was interrupted."""

    @staticmethod
    def connection_to(
        application: str, port: int, protocol: Protocol = Protocol.TCP, part: ConnectionPart = "host:port"
    ) -> ConnectionValue:
        """A variable's value that is the nearest endpoint of another application's container port.

        `application` is "APPLICATION" in the same component, or "COMPONENT/APPLICATION".
        """
        component, _, name = application.rpartition("/")
        return ConnectionValue(application=name, component=component or None, port=port, protocol=protocol, part=part)
