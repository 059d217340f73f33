"""The Docker interface library, with which packages define applications as Python classes.

    class Boat(DockerApplication):
        entry = {"id": "boat", "title": "Boat", …}

        def container(self, description: Description) -> DockerContainer:
            return DockerContainer(image="boat:1.0", ports=[ApplicationPort(port=80, scope=Scope.PUBLIC)])

The package lists the class in the entry point group `gondolier.applications`; documents refer to it by the entry's id.
"""

from core.catalogue.classes.application import DockerApplication, Installation
from core.catalogue.classes.container import Description, DockerContainer
from core.catalogue.classes.host import DockerContainerHost
from core.model.schema.container import (
    ApplicationPort,
    ClaimVolume,
    CommandProbe,
    DockerVolume,
    HostPathVolume,
    HttpProbe,
    Resources,
    TcpProbe,
    TemporaryVolume,
)
from core.model.schema.env_values import ConnectionValue, GeneratedValue, SecretValue, SharedValue
from core.model.schema.scope import Protocol, Scope

__all__ = [
    "ApplicationPort",
    "ClaimVolume",
    "CommandProbe",
    "ConnectionValue",
    "Description",
    "DockerApplication",
    "DockerContainer",
    "DockerContainerHost",
    "DockerVolume",
    "GeneratedValue",
    "HostPathVolume",
    "HttpProbe",
    "Installation",
    "Protocol",
    "Resources",
    "Scope",
    "SecretValue",
    "SharedValue",
    "TcpProbe",
    "TemporaryVolume",
]
