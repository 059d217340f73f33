"""Debug containers: in a pod whose own image has no shell, or in a pod of their own on a node."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from dataclasses import dataclass
from typing import Literal, Protocol

from core.api.objects import Target
from core.api.operations import Progress
from core.support.errors import Refusal

Profile = Literal["general", "baseline", "restricted", "netadmin", "sysadmin"]
"""What a debug container may do; the names and meanings are those of `kubectl debug`."""


class NoShell(Refusal):
    """The image of a container has no shell."""


@dataclass(frozen=True, slots=True)
class DebugSession:
    """A running debug container, to which the front end attaches; `node` is "" for one in a pod.

    `replaceable` says that a controller would replace the pod, and with it the ended debug container.
    """

    target: Target
    node: str = ""
    replaceable: bool = False


class DebuggingApi(Protocol):
    """Starts and ends debug containers.

    Raises (every method):
        Trouble: with a message for the user; Refusal if it is not allowed.
    """

    async def default_image(self) -> str:
        """The image of debug containers in the settings."""
        ...

    def start(
        self, target: Target, *, image: str = "", profile: Profile = "general", namespace: str = ""
    ) -> AsyncGenerator[Progress | DebugSession, None]:
        """Start a debug container beside the target's container, or a debug pod on a node, in this namespace.

        Reports what it waits for, and the session last. Without an image, that of the settings is used.
        """
        ...

    async def end(self, session: DebugSession) -> str:
        """Remove what can be removed; returns a message about what stays."""
        ...
