"""The step that gives a machine the settings of its document."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report, Step
from core.machines.observed import Facts
from core.machines.settings.applying import apply_settings, compare
from core.machines.settings.comparison import Comparison
from core.machines.settings.declared import Declared, DeclaredFile
from core.machines.settings.record import Record
from core.model.checks.reserved_settings import RUNTIMES
from core.model.machine_settings import MachineSettings
from core.providers.machine_context import MachineContext, Node
from core.store.surroundings import surroundings

SETTINGS = "machine-settings"


def settings_steps(context: MachineContext, node: Node, settings: MachineSettings, record: bytes | None) -> list[Step]:
    """One step, unless there is nothing to apply or to undo; the machine's `record` is None if it has not answered."""
    may_have_some = node.name in context.machines if record is None else bool(record)
    return [_settings_step(context, node, settings)] if settings or may_have_some else []


def with_settings_first(steps: Sequence[Step]) -> list[Step]:
    """What needs a prepared machine waits for its settings, which may mount a disk for etcd or for volumes.

    Not on a node that serves: its settings wait for its turn, and that for etcd.
    """
    unqueued = (step for step in steps if step.phase == SETTINGS and step.requires == {_system_of(step)})
    following = {_system_of(step): step.id for step in unqueued}

    def ordered(step: Step) -> Step:
        settings = {following[need] for need in step.requires & following.keys()}
        return replace(step, requires=step.requires | settings) if settings and step.phase != SETTINGS else step

    return list(map(ordered, steps))


def _system_of(step: Step) -> str:
    return f"{step.component}/{step.target}/system"


def _settings_step(context: MachineContext, node: Node, settings: MachineSettings) -> Step:
    async def comparison() -> Comparison:
        if not context.exists(node):
            return Comparison(Declared.of(settings), Record(), Facts.absent())
        return await compare(await context.connect(node), Declared.of(settings))

    async def probe() -> Sequence[Change]:
        # A server's plans and runs are read by people who cannot log in to the machine.
        return (await comparison()).changes(shows_own=surroundings().is_own)

    async def apply(_: Sequence[Change], report: Report) -> None:
        await apply_settings(await context.connect(node), Declared.of(settings), report, context.artifacts.bundle)
        for name in _unknown_readers(await comparison()):
            report(f"{node.name} has no unit {name}, which a file names in `restarts`", "warning")

    async def advice() -> Sequence[str]:
        present = await comparison()
        hidden = (path for path in present.files_to_write if present.declared.files[path].file.secret)
        return [_hidden_content(present.declared.files[path]) for path in hidden]

    title, requires = f"declared settings on {node.name}", frozenset({context.id("system", node)})
    step = context.step(SETTINGS, title, probe, apply, node=node, requires=requires, deadline=900)
    return replace(step, advice=advice) if surroundings().is_blind else step


def _hidden_content(entry: DeclaredFile) -> str:
    """Root may run it, so whoever deploys the plan has to know."""
    file = f"{entry.file.path} (mode {entry.file.mode:04o}, from {entry.source})"
    return f"this plan's author may not deploy, and can choose the hidden content of {file}; check it first"


def _unknown_readers(comparison: Comparison) -> list[str]:
    """A new machine gets its container runtime later."""
    readers = {name for entry in comparison.declared.files.values() for name in entry.readers}
    return sorted(name for name in readers - {*RUNTIMES} if comparison.unit(name).load == "not-found")
