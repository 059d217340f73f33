"""Steps that call an application's class: before its container is created, and once it is ready."""

from __future__ import annotations

import hashlib
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Protocol

import msgspec

from core.catalogue.classes.application import DockerApplication, Installation
from core.catalogue.classes.class_entry import ClassEntry
from core.catalogue.classes.host import DockerContainerHost
from core.catalogue.library import library
from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.ports.connections import ApplicationHost
from core.model.schema.container import Application
from core.store.vault import MarkedSecret, mask_secrets
from core.support.errors import Trouble, Unknown
from core.workloads.variables import Resolver, Value, ValueSources

Hook = Callable[[Installation], Awaitable[None]]


class ContainerReconciler(Protocol):
    """The reconciler that creates the container; hooks only need its probe."""

    async def probe(self) -> Sequence[Change]: ...


@dataclass(slots=True)
class Hooks:
    """The two hooks of one application, each as probe and apply of a step.

    They are called if the container must be created, or if the application's declaration changed since the last calls.
    The declaration's digest is stored only after both have returned, so an interrupted run calls them again.
    """

    sources: ValueSources
    owner: ApplicationHost
    application: Application
    implementation: DockerApplication
    host: DockerContainerHost
    container: ContainerReconciler
    started: bool = field(default=False)
    finished: bool = field(default=False)

    async def probe_start(self) -> Sequence[Change]:
        """The call of the first hook, if it is due."""
        if self.started or not await self._is_due():
            return []
        return [
            Change("run", f"hook of {self.application.catalogue} before the installation of {self.application.name}")
        ]

    async def start(self, _: Sequence[Change], report: Report) -> None:
        """Call the first hook."""
        await self._call("installation_started", self.implementation.installation_started, report)
        self.started = True

    async def probe_finish(self) -> Sequence[Change]:
        """The call of the second hook, if it is due."""
        if self.finished or not (self.started or await self._is_due()):
            return []
        return [
            Change("run", f"hook of {self.application.catalogue} after the installation of {self.application.name}")
        ]

    async def finish(self, _: Sequence[Change], report: Report) -> None:
        """Call the second hook, and store the digest of the declaration."""
        await self._call("installation_finished", self.implementation.installation_finished, report)
        self.sources.save_hook_digest(self._key, declaration_digest(self.application, self._values(generate=True)))
        self.finished = True

    @property
    def _key(self) -> str:
        return f"{self.owner.name}/{self.application.name}"

    async def _is_due(self) -> bool:
        try:
            digest = declaration_digest(self.application, self._values(generate=False))
        except Unknown:
            return True
        if self.sources.last_hook_digest(self._key) != digest:
            return True
        return any(change.action == "create" for change in await self.container.probe())

    def _values(self, *, generate: bool) -> dict[str, Value]:
        return Resolver(self.sources, self.owner, generate=generate).of(self.application)

    async def _call(self, name: str, hook: Hook, report: Report) -> None:
        resolver = Resolver(self.sources, self.owner, generate=True)
        values = resolver.of(self.application)
        installation = Installation(self.host, self.application, values, report, resolver.reached)
        try:
            await hook(installation)
        except Trouble:
            raise
        except Exception as error:
            # Third-party code can raise anything; the message may contain a secret.
            reason = mask_secrets(f"{type(error).__name__}: {error}", values.values())
            what = f"application {self.application.name}: {type(self.implementation).__name__}.{name} failed: {reason}"
            fix = f"fix the package that provides {self.application.catalogue}"
            raise Trouble(what, where=self.owner.name, fix=fix) from error


def find_hooks(
    sources: ValueSources,
    owner: ApplicationHost,
    application: Application,
    host: DockerContainerHost,
    container: ContainerReconciler,
) -> Hooks | None:
    """The hooks of an application whose class implements any, otherwise None."""
    entry = library().entries.get(application.catalogue or "")
    if not isinstance(entry, ClassEntry) or not _has_hooks(entry.application_class()):
        return None
    return Hooks(sources, owner, application, entry.application_class()(), host, container)


def declaration_digest(application: Application, values: Mapping[str, Value]) -> str:
    """A digest of an application's declaration and values; secrets are represented by their marks."""
    marks = {name: value.mark if isinstance(value, MarkedSecret) else value for name, value in values.items()}
    content = [application.model_dump(mode="json"), marks]
    return hashlib.sha256(msgspec.json.encode(content, order="sorted")).hexdigest()[:16]


def _has_hooks(application_class: type[DockerApplication]) -> bool:
    names = ("installation_started", "installation_finished")
    return any(getattr(application_class, name) is not getattr(DockerApplication, name) for name in names)


def start_step(hooks: Hooks, target: str) -> Step:
    """The step that calls the first hook."""
    return replace(_step(hooks, Phase.START_HOOK, target), probe=hooks.probe_start, apply=hooks.start)


def finish_step(hooks: Hooks, target: str) -> Step:
    """The step that calls the second hook."""
    return _step(hooks, Phase.FINISH_HOOK, target)


def _step(hooks: Hooks, phase: Phase, target: str) -> Step:
    component, application = hooks.owner.name, hooks.application
    step_id = f"{component}/{application.name}/{phase.key}"
    title = f"{application.catalogue}: installation of {application.name} {phase}"
    return Step(step_id, component, target, phase, title, hooks.probe_finish, hooks.finish)
