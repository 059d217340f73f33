"""Replaces the version of an application on a Docker host.

Only one container can have a published port or write to a volume that is not shared. So the new version is tried out
beside the running one without clients, if it has no such volume, and answers for it while the application's
container is exchanged. The old container stays until the new one has passed.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from ipaddress import IPv4Network
from typing import Any

from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.schema.container import Application
from core.model.schema.image_names import digest_among
from core.store.vault import mask_secrets
from core.support.deadlines import Deadline
from core.support.errors import Trouble, Unreachable
from core.workloads.docker import labels
from core.workloads.docker.applications import ContainerStep, find_placements
from core.workloads.docker.configuration import container_name, external_probe
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container
from core.workloads.docker.handover import hand_back, hand_over
from core.workloads.docker.readiness import MAX_RESTARTS, unready_reason
from core.workloads.docker.renames import own_containers
from core.workloads.docker.volumes import writable_volumes
from core.workloads.versions.copies import Volume
from core.workloads.versions.instances import Installed
from core.workloads.versions.replacement import Replacement
from core.workloads.versions.rollouts import Replacing
from core.workloads.versions.watch import LOG_LINES, BadVersion, Sighting, Watch, patience

_POLL_INTERVAL = 0.25


def with_replacement(context: DockerHostContext, application: Application, step: Step, timeout: float) -> Step:
    """A container's step, or that of its jobs, changed so that the previous version comes back if a new one fails."""
    if (rollouts := context.rollouts) is None:
        return step
    seconds = rollouts.watch_seconds(application)

    def containers() -> Containers:
        return Containers(context, application, seconds, timeout)

    def replacement() -> Replacement:
        return rollouts.replacement((context.host.name, application.name), [application], containers())

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await containers().bring_back(report)
        await step.apply(changes, report)

    replacing = Replacing(context.exists, replacement, containers().desired, containers().any_aside)
    return replacing.jobs_step(step) if step.phase is Phase.VERSION_JOBS else replacing.step(replace(step, apply=apply))


class Containers:
    """Implements `Instances`; the new version is watched for `seconds`, and has `timeout` seconds to become ready.

    Until the old container stops, it keeps its name, so that everything else finds it.
    """

    def __init__(self, context: DockerHostContext, application: Application, seconds: int, timeout: float) -> None:
        self._context, self._application, self._timeout = context, application, timeout
        self._step, self._name = ContainerStep(context, application), container_name(application.name)
        self.title, self.where = f"application {application.name}", context.host.machine
        self.watch = Watch(seconds, MAX_RESTARTS)

    @property
    def may_have_served(self) -> bool:
        return self.watch.may_have_served

    async def volumes(self) -> Sequence[Volume]:
        return await writable_volumes(self._context, self._application)

    async def is_stopped(self) -> bool:
        return all(container.state in ("created", "exited") for container in (await self._by_suffix()).values())

    async def desired(self, generate: bool = True) -> Installed:
        body = await self._step.configuration(generate=generate)
        return Installed(body["Labels"][labels.DIGEST], {self._application.name: body["Image"]})

    async def any_aside(self) -> bool:
        return bool((await self._by_suffix()).keys() - {""})

    async def installed(self) -> Installed | None:
        containers = await self._by_suffix()
        return await self._version(containers.get("") or containers.get(labels.PREVIOUS))

    async def digests(self) -> Mapping[str, str]:
        details, version = await self._inspect(""), await self.installed()
        if not (details and version):
            return {}
        async with self._context.engine() as engine:
            names = (await engine.image(details["Image"]) or {}).get("RepoDigests") or ()
        return {image: digest_among(names, image) for image in version.images.values()}

    async def previous(self) -> Installed | None:
        return await self._version(await self._find(labels.PREVIOUS))

    async def serves(self) -> bool:
        container = await self._find("")
        return container is not None and not await self._reason(replace(container, just_started=False), None)

    async def has_passed(self) -> bool:
        state = (await self._inspect("")).get("State", {})
        if not (state.get("Running") and await self.serves()):
            return False
        return time.time() - datetime.fromisoformat(state["StartedAt"]).timestamp() >= self.watch.seconds

    async def keep(self) -> None:
        """The container is its own copy."""

    async def try_out(self, report: Report) -> None:
        # While the application's own container is down, the candidate of a killed deployment may have the clients.
        if not await self.serves():
            return
        await self._remove_candidate()
        if not (address := await self._address_beside()):
            return
        report(f"{self.title}: the new version is tried out beside the running one, which keeps the clients")
        try:
            await self._step.start_beside(self._name + labels.CANDIDATE, address)
        except Trouble as trouble:
            raise _not_started(trouble) from None
        await self._judge(labels.CANDIDATE, self.watch, report)
        self.watch = Watch(0, MAX_RESTARTS)
        await self._hand_over(report)

    async def _hand_over(self, report: Report) -> None:
        containers, details = await self._by_suffix(), await self._inspect(labels.CANDIDATE)
        own, candidate = containers.get(""), containers.get(labels.CANDIDATE)
        if not (own and candidate and details and "/tcp" in (ports := own.labels.get(labels.ALLOCATED, ""))):
            return
        obstacle = "they change" if ports != candidate.labels[labels.ALLOCATED] else ""
        connection = await self._context.connect()
        if obstacle := obstacle or await hand_over(connection, own, candidate, details["State"]["Pid"]):
            report(f"{self.title}: its ports are closed until the new container is ready: {obstacle}", "warning")
        else:
            report(f"{self.title}: the new version has the clients")

    async def _remove_candidate(self) -> None:
        if candidate := await self._find(labels.CANDIDATE):
            await hand_back(await self._context.connect(), candidate)
            await self._remove(labels.CANDIDATE)

    async def _address_beside(self) -> str:
        """A free address for a second container; empty if there is none, or if two must not run at once."""
        application, host = self._application, self._context.host
        if application.exclusive_volumes or not self.watch.seconds:
            return ""
        async with self._context.engine() as engine:
            placements = find_placements(self._context, await own_containers(self._context, engine))
        address = str(IPv4Network(host.container_cidr)[-2 - list(placements).index(application.name)])
        return "" if any(placement.address == address for placement in placements.values()) else address

    async def start(self, report: Report) -> None:
        containers, digest = await self._by_suffix(), (await self.desired()).digest
        if "" not in containers or containers[""].labels.get(labels.DIGEST) != digest:
            await self.stop(report)
        try:
            await self._step.apply((), report)
        except Trouble as trouble:
            raise _not_started(trouble) from None
        await self._judge("", self.watch, report)

    async def stop(self, report: Report) -> None:
        """Stop the application. Its container is kept as the previous one, unless there is one already."""
        containers = await self._by_suffix()
        if labels.PREVIOUS in containers:
            await self._remove("")
        if (kept := containers.get(labels.PREVIOUS) or containers.get("")) is None:
            return
        async with self._context.engine() as engine:
            if labels.PREVIOUS not in containers:
                await engine.rename(kept.id, kept.name, kept.name + labels.PREVIOUS)
            await engine.stop(kept.id, self._name)
        if kept.running:
            name = kept.name.removesuffix(labels.PREVIOUS)
            report(f"container {name} stopped; it is kept until the new version has passed")

    async def bring_back(self, report: Report) -> None:
        if (previous := await self._find(labels.PREVIOUS)) is None:
            return
        await self._remove("")
        name = previous.name.removesuffix(labels.PREVIOUS)
        async with self._context.engine() as engine:
            await engine.rename(previous.id, previous.name, name)
            await engine.start(previous.id, name)
        report(f"container {name} is running {previous.image} again")

    async def wait_for_previous(self) -> str:
        try:
            await self._judge("", Watch(0, MAX_RESTARTS), None)
        except BadVersion as failure:
            return "\n".join(["it is not ready:", *failure.details])
        return ""

    async def forget_previous(self) -> None:
        await asyncio.gather(self._remove(labels.PREVIOUS), self._remove_candidate())

    async def _judge(self, suffix: str, watch: Watch, report: Report | None) -> None:
        """Return when a container has passed; without a `report`, it is not of the declared version."""
        seconds, reason = patience([self._application], self._timeout, watch.seconds), ""
        try:
            async with Deadline(seconds):
                while not (watch.failure or watch.has_passed(time.monotonic())):
                    reason = await self._look(suffix, watch, reason, report)
        except TimeoutError:
            failure = f"the new version is not ready after {seconds:.0f} s: {reason}"
            raise BadVersion(failure, await self._log(suffix)) from None
        if watch.failure:
            raise BadVersion(f"the new version has failed: {watch.failure}", await self._log(suffix))

    async def _look(self, suffix: str, watch: Watch, before: str, report: Report | None) -> str:
        """Show the container to the watch; returns its state as a text."""
        await asyncio.sleep(_POLL_INTERVAL if before else 0)
        details = await self._details(container := await self._find(suffix))
        if container is None or not details:
            raise BadVersion("the new version's container was removed")
        reason = await self._reason(container, self._application if report else None)
        run, restarts = details["State"]["StartedAt"], int(details.get("RestartCount", 0))
        watch.see([Sighting("its container", run, container.running, not reason, restarts)], time.monotonic())
        text = reason or "the new version is ready" + f", and is watched for {watch.seconds} s" * bool(watch.seconds)
        if report and text != before:
            report(f"{self.title}: {text}")
        return text

    async def _reason(self, container: Container, declared: Application | None) -> str:
        """Why a container is not ready; the probe of a declaration says nothing about another version."""
        return await unready_reason(self._context, container, external_probe(declared) if declared else None)

    async def _log(self, suffix: str) -> list[str]:
        container, values = await self._find(suffix), self._context.values(self._application, generate=False).values()
        async with self._context.engine() as engine:
            lines = await engine.last_lines(container.id, LOG_LINES) if container else []
        return [f"{self._name}: {mask_secrets(line, values)}" for line in lines]

    async def _remove(self, suffix: str) -> None:
        if container := await self._find(suffix):
            async with self._context.engine() as engine:
                await engine.remove(container.id, container.name)

    async def _version(self, container: Container | None) -> Installed | None:
        """The list has an image's id instead of its name once the tag has moved."""
        if container is None:
            return None
        details = await self._details(container)
        image = container.labels.get(labels.IMAGE) or (details["Config"]["Image"] if details else container.image)
        return Installed(container.labels.get(labels.DIGEST, ""), {self._application.name: image})

    async def _inspect(self, suffix: str) -> Mapping[str, Any]:
        return await self._details(await self._find(suffix))

    async def _details(self, container: Container | None) -> Mapping[str, Any]:
        async with self._context.engine() as engine:
            return (container and await engine.find_container(container.name)) or {}

    async def _find(self, suffix: str) -> Container | None:
        return (await self._by_suffix()).get(suffix)

    async def _by_suffix(self) -> dict[str, Container]:
        """The application's containers, by what their names have after its own."""
        async with self._context.engine() as engine:
            containers = await own_containers(self._context, engine)
        own = (each for each in containers if each.labels.get(labels.APPLICATION) == self._application.name)
        return {container.aside: container for container in own}


def _not_started(trouble: Trouble) -> Trouble:
    """An engine that does not answer says nothing about the version."""
    if isinstance(trouble, Unreachable):
        return trouble
    return BadVersion(f"the new version does not start: {trouble.what}", fix=trouble.fix)
