"""The steps that upgrade the packages of one machine and reboot it, whether it is a node or a Docker host."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field

from core.engine.step import Apply, Change, Probe, Report, Step
from core.machines import operating_system as system
from core.machines.facts import gather_host
from core.machines.operating_system import APT_SECONDS, BOOT_SECONDS, Boot, Upgrades, abridged
from core.model.phases import Phase
from core.providers.machine_context import MachineContext, Node, single_change
from core.support.errors import Trouble, Unreachable

RESUME_SECONDS = 24 * 3600
"""How long the reboots of a run that did not finish count for the next one."""

ABSENT_SECONDS = 20.0
"""How long a machine is waited for that did not answer before, and is not known to be rebooting."""

_PHASES = {
    Phase.SSH: ("reach {}", BOOT_SECONDS + 120),
    Phase.DOWNLOAD_PACKAGES: ("download upgrades to {}", APT_SECONDS + 60),
    Phase.UPGRADE_PACKAGES: ("upgrade the packages of {}", APT_SECONDS + 60),
    Phase.REBOOT: ("reboot {}", 2 * BOOT_SECONDS),
}
"""The title of each phase, and a deadline longer than its waits, whose own errors say more."""

Wait = Callable[[Report], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class OrderedReboots:
    """The boots that a `reboot` of a component, or of one `machine`, has ended; kept until it has finished."""

    context: MachineContext
    machine: str

    @property
    def _key(self) -> tuple[str, str, str]:
        return self.context.environment, self.context.component, f"reboot/{self.machine}"

    def _recent(self) -> dict[str, tuple[str, float]]:
        ordered = self.context.store.values.get(*self._key, {})
        return {name: (boot, at) for name, (boot, at) in ordered.items() if time.time() - at < RESUME_SECONDS}

    def is_due(self, node: Node, boot: Boot) -> bool:
        """Whether the machine has not booted since its reboot was ordered, or none was."""
        return self._recent().get(node.name, (boot.id,))[0] == boot.id

    def note(self, node: Node, boot: Boot) -> None:
        self.context.store.values.set(*self._key, self._recent() | {node.name: (boot.id, time.time())})

    def names(self) -> list[str]:
        return list(self._recent())

    def forget(self) -> None:
        self.context.store.values.delete(*self._key)


@dataclass(slots=True)
class MachineUpkeep:
    """One machine in one run: with `ordered` it is rebooted, else upgraded, and rebooted only if it then needs that."""

    context: MachineContext
    node: Node
    ordered: OrderedReboots | None
    _is_downloaded: bool = field(default=False, init=False)
    _upgrades: Upgrades | None = field(default=None, init=False)
    _rebooted_from: str = field(default="", init=False)

    def preparing_steps(self, patience: float) -> list[Step]:
        """The steps that disturb nothing: wait up to `patience` seconds for SSH, and download the upgrades."""

        async def wait(_: Sequence[Change], report: Report) -> None:
            await self._wait_for_ssh(patience, report)

        reach = self._step(Phase.SSH, self._probe_ssh, wait)
        return (
            [reach]
            if self.ordered
            else [reach, self._step(Phase.DOWNLOAD_PACKAGES, self._probe_download, self._download)]
        )

    def changing_steps(self, before_reboot: Wait, after_reboot: Wait) -> list[Step]:
        """The steps that disturb the machine's work: the upgrade and the reboot."""

        async def reboot(changes: Sequence[Change], report: Report) -> None:
            await before_reboot(report)
            await self._reboot(changes[0].after, report)
            await after_reboot(report)

        upgrade = [] if self.ordered else [self._step(Phase.UPGRADE_PACKAGES, self._probe_packages, self._upgrade)]
        return [*upgrade, self._step(Phase.REBOOT, self._probe_reboot, reboot)]

    def _step(self, phase: Phase, probe: Probe, apply: Apply) -> Step:
        title, deadline = _PHASES[phase]
        return self.context.step(phase, title.format(self.node.name), probe, apply, node=self.node, deadline=deadline)

    async def _probe_ssh(self) -> Sequence[Change]:
        try:
            await self._record_facts()
        except Unreachable as trouble:
            return single_change("wait", f"SSH on {self.node.name}", trouble.what)
        return []

    async def _record_facts(self) -> None:
        context, node = self.context, self.node
        facts = await gather_host(await context.connect(node))
        context.ownership.require_ownership(context.component, node.name, context.display_name(node), facts)
        context.record_facts(node, facts)

    async def _wait_for_ssh(self, patience: float, report: Report) -> None:
        report(f"waiting for {self.node.name} to answer over SSH")
        try:
            await (await self.context.connect(self.node)).wait(patience)
        except Unreachable as trouble:
            fix = "repair or replace the machine, then repeat the command"
            raise Trouble(trouble.what, where=self.node.name, fix=fix) from trouble

    async def _probe_download(self) -> Sequence[Change]:
        return [] if self._is_downloaded else single_change("run", "download of package lists and upgrades")

    async def _download(self, _: Sequence[Change], report: Report) -> None:
        await system.download_upgrades(await self.context.connect(self.node))
        self._upgrades = None
        upgrades, self._is_downloaded = await self._known_upgrades(), True
        report(f"{self.node.name}: to upgrade: {abridged(list(upgrades.versions), 8) or 'nothing'}")
        if upgrades.kept_back:
            names = ", ".join(upgrades.kept_back)
            report(f"{self.node.name}: not upgraded, as they are held or would remove others: {names}", "warning")

    async def _known_upgrades(self) -> Upgrades:
        """Several steps ask, and apt takes seconds to answer."""
        if self._upgrades is None:
            self._upgrades = await system.list_upgrades(await self.context.connect(self.node))
        return self._upgrades

    async def _probe_packages(self) -> Sequence[Change]:
        versions = (await self._known_upgrades()).versions
        changes = [
            Change("update" if before else "create", f"package {name}", before, after)
            for name, (before, after) in versions.items()
        ]
        unknown = single_change("update", "packages", "those for which the new lists have upgrades")
        return changes if self._is_downloaded else [*changes, *unknown]

    async def _upgrade(self, changes: Sequence[Change], report: Report) -> None:
        self._upgrades = None
        await system.install_upgrades(await self.context.connect(self.node))
        names = [change.subject.removeprefix("package ") for change in changes]
        report(f"{self.node.name}: upgraded {abridged(names, 8)}")

    async def _probe_reboot(self) -> Sequence[Change]:
        reason = await self._reason_to_reboot(await system.observe_boot(await self.context.connect(self.node)))
        return single_change("restart", f"machine {self.node.name}", reason) if reason else []

    async def _reason_to_reboot(self, boot: Boot) -> str:
        if self._rebooted_from not in ("", boot.id):
            return ""
        if self.ordered:
            return "as asked" if self.ordered.is_due(self.node, boot) else ""
        if boot.waiting:
            return f"for {abridged(boot.waiting)}"
        return "" if self._is_downloaded else "if its upgrades need that"

    async def _reboot(self, reason: str, report: Report) -> None:
        connection = await self.context.connect(self.node)
        present = await system.observe_boot(connection)
        # An earlier order may have taken effect since the probe.
        if await self._reason_to_reboot(present):
            self._rebooted_from = present.id
            if self.ordered:
                self.ordered.note(self.node, present)
            report(f"rebooting {self.node.name} {reason}")
            present = await system.reboot(connection, present)
        report(f"{self.node.name} is back with boot id {present.id}")
        await self._record_facts()
