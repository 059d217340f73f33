"""Fake debug containers and incident reports."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from dataclasses import dataclass, field, replace

from core.api.live.debugging import DebugSession, Profile
from core.api.live.incidents import Incident
from core.api.objects import Target
from core.api.operations import Progress


@dataclass
class FakeDebugging:
    """Implements `DebuggingApi`."""

    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def default_image(self) -> str:
        return "busybox:1.37"

    async def start(
        self, target: Target, *, image: str = "", profile: Profile = "general", namespace: str = ""
    ) -> AsyncGenerator[Progress | DebugSession, None]:
        self.calls.append(("debug", target, image, profile, namespace))
        yield Progress("debugger: pulling the image")
        yield DebugSession(
            replace(target, container="debugger"), node=target.name if namespace else "", replaceable=True
        )

    async def end(self, session: DebugSession) -> str:
        self.calls.append(("end_debug", session.target))
        return "debugger stays in web"


@dataclass
class FakeIncidents:
    """Implements `IncidentsApi`."""

    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def report(self, target: Target) -> Incident:
        self.calls.append(("incident", target))
        return Incident(f"# {target}", "Read the file before you pass it on.")
