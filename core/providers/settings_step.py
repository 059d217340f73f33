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
from core.model.phases import Phase
from core.providers.machine_context import MachineContext, Node
from core.store.surroundings import surroundings


def settings_steps(context: MachineContext, node: Node, settings: MachineSettings, record: bytes | None) -> list[Step]:
    """The step for a machine's settings, unless there are none to apply or to undo.

    `record` is the machine's own record of applied settings, None if the machine has not answered.
    """
    may_have_some = node.name in context.machines if record is None else bool(record)
    return [_settings_step(context, node, settings)] if settings or may_have_some else []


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

    step = context.step(Phase.SETTINGS, f"declared settings on {node.name}", probe, apply, node=node, deadline=900)
    return replace(step, advice=advice) if surroundings().is_blind else step


def _hidden_content(entry: DeclaredFile) -> str:
    """The warning about a file whose content the plan hides. Root may run that file, so the deployer has to know."""
    file = f"{entry.file.path} (mode {entry.file.mode:04o}, from {entry.source})"
    return f"this plan's author may not deploy, and can choose the hidden content of {file}; check it first"


def _unknown_readers(comparison: Comparison) -> list[str]:
    """The units that files name in `restarts` and the machine lacks, except runtimes, which a new one gets later."""
    readers = {name for entry in comparison.declared.files.values() for name in entry.readers}
    return sorted(name for name in readers - {*RUNTIMES} if comparison.unit(name).load == "not-found")
