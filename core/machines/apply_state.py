"""Applies a desired state to a machine, in the order that its parts depend on."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence

from core.engine.step import Change, Report
from core.machines.artifacts import Artifacts, Program
from core.machines.difference import diff, pending_packages, pending_programs
from core.machines.facts import gather
from core.machines.kernel import set_modules, set_sysctls
from core.machines.observed import Facts
from core.machines.packages import install
from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import (
    encode_directory,
    encode_files,
    encode_removal,
)
from core.machines.state import DesiredState
from core.machines.transfer.installing import all_or_none, install_programs, rank_of
from core.machines.unit_actions import run_units, stop_units
from core.support.deadlines import moved


async def apply_state(
    connection: Connection, desired: DesiredState, facts: Facts, artifacts: Artifacts, report: Report
) -> list[Change]:
    """Apply the differences between the machine's facts and the desired state, and return them.

    The order is: packages, modules, sysctls, stopping units, directories, programs, files, removals; then
    enabling units, daemon-reload, starting and restarting units.

    Raises:
        Trouble: a change failed, or a unit does not keep running (with its last journal lines).
        Unreachable: the connection was lost.
        Refusal: an artifact cannot be verified or is for another architecture.
    """
    desired = desired.without_preserved(facts.paths)
    programs = await _fetch_programs(connection, desired, facts, artifacts, report)
    changes = diff(desired, facts, artifacts)
    if not changes:
        return []
    remaining = changes
    if packages := pending_packages(desired, facts):
        await install(connection, packages, report, artifacts.bundle)
        moved()
        # Packages install files and start units, so a unit that was to be started may now need a restart.
        facts = await gather(connection, desired)
        remaining = diff(desired, facts, artifacts)
    await set_modules(connection, desired, facts, report)
    await set_sysctls(connection, desired, facts, report)
    await stop_units(connection, remaining, report)
    await all_or_none(
        _apply_files(connection, desired, remaining, report),
        install_programs(connection, programs, artifacts.cache, report),
    )
    moved()
    await run_units(connection, desired, facts, remaining, report)
    moved()
    return changes


async def _fetch_programs(
    connection: Connection, desired: DesiredState, facts: Facts, artifacts: Artifacts, report: Report
) -> dict[Program, str]:
    """The programs that the machine needs, with their artifacts' names; downloaded to the cache if necessary."""
    unknown = {
        (missing_binary.artifact, missing_binary.version)
        for missing_binary in desired.binaries
        if artifacts.cached_programs(missing_binary, facts.arch) is None
    }
    if unknown:
        report(f"{connection.name}: downloading {', '.join(sorted(f'{name} {version}' for name, version in unknown))}")
        await asyncio.gather(*(_download(connection, artifacts, *artifact, facts.arch) for artifact in sorted(unknown)))
    programs_by_binary = await asyncio.gather(*(artifacts.programs(binary, facts.arch) for binary in desired.binaries))
    pairs = zip(desired.binaries, programs_by_binary, strict=True)
    return {program: binary.artifact for binary, programs in pairs for program in pending_programs(programs, facts)}


async def _download(connection: Connection, artifacts: Artifacts, name: str, version: str, arch: str) -> None:
    """Download an artifact when its turn comes, in the order of need.

    Downloads that all ran at once would end together, and no daemon could start meanwhile.
    """
    async with connection.downloads.turn(0, rank_of(name)):
        await artifacts.fetch(name, version, arch)


async def _apply_files(
    connection: Connection, desired: DesiredState, changes: Sequence[Change], report: Report
) -> None:
    if chunks := list(_encode_file_changes(desired, {change.subject for change in changes})):
        await connection.run_file_operations(chunks, timeout=120)
    for change in changes:
        if change.subject.startswith(("directory ", "file ")):
            report(f"{connection.name}: {_PAST_TENSE.get(change.action, change.action)} {change.subject}")


_PAST_TENSE = {"create": "created", "update": "updated", "delete": "removed"}


def _encode_file_changes(desired: DesiredState, subjects: set[str]) -> Iterator[bytes]:
    for directory in desired.directories:
        if f"directory {directory.path}" in subjects:
            yield from encode_directory(directory)
    yield from encode_files(file for file in desired.files if f"file {file.path}" in subjects)
    for path in desired.absent:
        if f"file {path}" in subjects:
            yield from encode_removal(path)
