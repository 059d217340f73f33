"""The difference between a machine and its desired state, computed from the facts and the cached artifacts."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator

from core.engine.step import Change
from core.machines.artifacts import Artifacts, Program
from core.machines.observed import Facts, PathFact, SysctlFact
from core.machines.state import Binary, DesiredState, Directory, File
from core.machines.unit_difference import unit_change
from core.support.redact import without_keys

HIDDEN = "(content hidden)"
PROGRAM_MODE = 0o755


def diff(desired: DesiredState, facts: Facts, artifacts: Artifacts) -> list[Change]:
    """All differences, in the order in which `apply_state` applies them; empty if the machine is up to date.

    A program whose artifact is not cached counts as different, because its checksum is not known yet.
    """
    desired = desired.without_preserved(facts.paths)
    changes = [
        *_package_changes(desired, facts),
        *_module_changes(desired, facts),
        *_sysctl_changes(desired, facts),
        *(change for directory in desired.directories for change in directory_change(directory, facts)),
        *(change for binary in desired.binaries for change in _binary_changes(binary, facts, artifacts)),
        *(change for file in desired.files for change in file_change(file, facts)),
        *(Change("delete", f"file {path}") for path in desired.absent if path in facts.paths),
    ]
    changed = frozenset(change.subject.partition(" ")[2] for change in changes if change.subject.startswith(_WRITTEN))
    units = (unit_change(unit, facts, changed) for unit in desired.units)
    return [*changes, *(change for change in units if change)]


_WRITTEN = ("directory ", "program ", "file ")


def pending_sysctls(desired: DesiredState, facts: Facts) -> dict[str, str]:
    """Kernel settings whose value differs, now or after the next boot."""
    return {
        key: value
        for key, value in desired.sysctls.items()
        if not (
            _is_satisfied(value, facts.sysctls.get(key), facts.boot_sysctls.get(key)) or _is_enough(key, value, facts)
        )
    }


def pending_modules(desired: DesiredState, facts: Facts) -> list[str]:
    """Kernel modules that are not loaded, now or after the next boot."""
    loaded = facts.modules & facts.boot_modules
    return [name for name in desired.modules if name not in loaded]


def pending_packages(desired: DesiredState, facts: Facts) -> list[str]:
    """Packages that are not installed."""
    return [name for name in desired.packages if name not in facts.packages]


def pending_programs(programs: tuple[Program, ...], facts: Facts) -> list[Program]:
    """Programs that are missing on the machine or differ from the artifact."""
    return [program for program in programs if not _is_program(program, facts.paths.get(program.path))]


def directory_change(directory: Directory, facts: Facts) -> list[Change]:
    """The change that a directory needs, or an empty list."""
    fact = facts.paths.get(directory.path)
    permissions = _describe_permissions(directory.mode, directory.owner)
    if fact is None:
        return [Change("create", f"directory {directory.path}", after=permissions)]
    if fact.kind == "directory" and fact.mode == directory.mode and fact.belongs_to(directory.owner):
        return []
    return [
        Change(
            "update",
            f"directory {directory.path}",
            before=_describe_actual_permissions(fact, "directory"),
            after=permissions,
        )
    ]


def file_change(file: File, facts: Facts) -> list[Change]:
    """The change that a file needs, or an empty list."""
    fact, subject = facts.paths.get(file.path), f"file {file.path}"
    if fact is None:
        return [Change("create", subject, after=HIDDEN if file.secret else _text(file.content), secret=file.secret)]
    if fact.kind != "file" or fact.sha256 != hashlib.sha256(file.content).hexdigest():
        if file.secret:
            return [Change("update", subject, after=HIDDEN, secret=True)]
        # A file that is no longer secret still holds its secret.
        was_secret = fact.kind == "file" and fact.mode == 0o600 != file.mode
        return [
            Change(
                "update",
                subject,
                before=HIDDEN if was_secret else _describe_actual_content(fact),
                after=_text(file.content),
            )
        ]
    if fact.mode == file.mode and fact.belongs_to(file.owner):
        return []
    before, after = _describe_actual_permissions(fact, "file"), _describe_permissions(file.mode, file.owner)
    return [Change("update", subject, before=before, after=after, secret=file.secret)]


def _package_changes(desired: DesiredState, facts: Facts) -> Iterator[Change]:
    yield from (Change("create", f"package {name}") for name in pending_packages(desired, facts))


def _module_changes(desired: DesiredState, facts: Facts) -> Iterator[Change]:
    yield from (Change("create", f"module {name}") for name in pending_modules(desired, facts))


def _sysctl_changes(desired: DesiredState, facts: Facts) -> Iterator[Change]:
    for key, value in pending_sysctls(desired, facts).items():
        fact = facts.sysctls.get(key)
        if fact is not None and fact.value == _normalize(value):
            yield Change("update", f"sysctl {key}", before=f"{value} until the next boot", after=value)
        else:
            yield Change("update", f"sysctl {key}", before=fact.value if fact else "", after=value)


_LIMITS = frozenset({"fs.inotify.max_user_instances"})
"""Settings for which a larger value is fine. In a container they belong to the host and are left alone."""


def _is_enough(key: str, value: str, facts: Facts) -> bool:
    fact = facts.sysctls.get(key)
    return key in _LIMITS and fact is not None and (not fact.writable or int(fact.value) > int(value))


def _is_satisfied(value: str, fact: SysctlFact | None, boot_value: str | None) -> bool:
    if fact is None:
        return False
    if not fact.writable and _at_least(fact.value, value):
        return True
    return fact.value == _normalize(value) == boot_value


def _at_least(actual: str, desired: str) -> bool:
    if actual == _normalize(desired):
        return True
    try:
        return int(actual) >= int(desired)
    except ValueError:
        return False


def _normalize(value: str) -> str:
    return " ".join(value.split())


def _binary_changes(binary: Binary, facts: Facts, artifacts: Artifacts) -> Iterator[Change]:
    release = f"{binary.artifact} {binary.version}"
    programs = artifacts.cached_programs(binary, facts.arch)
    if programs is None:
        action = "update" if binary.path in facts.paths else "create"
        yield Change("update" if action == "update" else "create", f"program {binary.path}", after=release)
        return
    for program in pending_programs(programs, facts):
        fact = facts.paths.get(program.path)
        if fact is None:
            yield Change("create", f"program {program.path}", after=release)
        else:
            before = f"sha256 {fact.sha256}" if fact.kind == "file" else fact.kind
            yield Change("update", f"program {program.path}", before, f"{release}, sha256 {program.sha256}")


def _is_program(program: Program, fact: PathFact | None) -> bool:
    return (
        fact is not None
        and fact.kind == "file"
        and fact.sha256 == program.sha256
        and fact.mode == PROGRAM_MODE
        and fact.owner == "root"
    )


def _describe_permissions(mode: int, owner: str) -> str:
    return f"mode {mode:04o}, owner {owner}"


def _describe_actual_permissions(fact: PathFact, expected_kind: str) -> str:
    return (
        _describe_permissions(fact.mode, f"{fact.owner}:{fact.group}")
        if fact.kind == expected_kind
        else f"a {fact.kind}"
    )


def _describe_actual_content(fact: PathFact) -> str:
    if fact.kind != "file":
        return f"(a {fact.kind})"
    return f"({fact.size} bytes)" if fact.content is None else _text(fact.content)


def _text(content: bytes) -> str:
    try:
        return without_keys(content.decode())
    except UnicodeDecodeError:
        return f"({len(content)} bytes)"
