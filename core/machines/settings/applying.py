"""Changes a machine's settings, so that a run that is killed at any point can be continued or undone."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from core.engine.step import Change, Report
from core.machines.bundle.archive import Bundle
from core.machines.facts import gather
from core.machines.kernel import load_modules, write_sysctls
from core.machines.packages import install
from core.machines.scripts import script
from core.machines.settings.comparison import Comparison, folders_of, needed_facts
from core.machines.settings.declared import MODULES_FILE, SYSCTL_FILE, Declared
from core.machines.settings.record import (
    RECORD,
    FileRecord,
    UnitRecord,
    original_of,
    parse_record,
    remove_record,
    write_record,
)
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.state import DesiredState, Unit
from core.machines.unit_actions import run_units, stop_units, systemctl
from core.machines.unit_difference import needs_enabling
from core.support.deadlines import moved
from core.support.errors import Refusal, Transient, Trouble
from core.support.redact.known import KnownSecrets

_ORIGINALS = script("originals.sh")

_READ_BY_APT = ("/etc/apt/", "/usr/share/keyrings/")
_READ_BY_SYSTEMD = re.compile(r"/(etc|usr/lib|usr/local/lib)/systemd/|/etc/fstab$")
_BOOT_FILES = (SYSCTL_FILE, MODULES_FILE)


async def compare(connection: Connection, declared: Declared) -> Comparison:
    """Compare the machine with its declared settings. Raises `Refusal` if its record is damaged."""
    record = parse_record(connection.name, await connection.read(RECORD))
    return Comparison(declared, record, await gather(connection, needed_facts(declared, record)))


async def apply_settings(
    connection: Connection, declared: Declared, report: Report, bundle: Bundle | None = None
) -> None:
    """Give the machine these settings, and undo all others that it has a record of."""
    # A unit that fails may quote its file in the journal.
    secrets = KnownSecrets(entry.file.content for entry in declared.files.values() if entry.file.secret)
    try:
        await _Applier(connection, await compare(connection, declared), report).apply(bundle)
    except Trouble as trouble:
        trouble.what = secrets.hide(trouble.what)
        trouble.args = (trouble.what,)
        raise


class _Applier:
    """One attempt to apply a machine's settings.

    An entry is added to the record before each change, and removed after the change is undone.
    """

    def __init__(self, connection: Connection, comparison: Comparison, report: Report) -> None:
        self._connection, self._now, self._report = connection, comparison, report
        self._record, self._saved = comparison.record, comparison.record.text
        self._settings, self._files = comparison.declared.settings, comparison.declared.files

    async def apply(self, bundle: Bundle | None) -> None:
        """Apply the settings in the order of their dependencies.

        Files may belong to a package's user, modules have options in files, and sysctls come with modules.
        """
        await self._record_units_and_modules()
        await self._undo_units()
        await self._change_files(lambda path: path.startswith(_READ_BY_APT))
        await self._install_packages(bundle)
        await self._change_files(lambda path: path not in _BOOT_FILES)
        await self._undo_kernel()
        await self._change_kernel()
        # Only what the kernel has accepted is applied at boot.
        await self._change_files(lambda path: path in _BOOT_FILES)
        await self._run_units()
        await self._finish()

    async def _record_units_and_modules(self) -> None:
        """Record the former state of the declared units and modules.

        This comes before the packages are installed, because they start their units by themselves.
        """
        for name in self._settings.units:
            fact = self._now.unit(name)
            former = UnitRecord(not needs_enabling(Unit(name), fact), fact.active not in ("inactive", "failed"))
            self._record.units.setdefault(name, former)
        for name in self._settings.modules:
            self._record.modules.setdefault(name, name in self._now.facts.modules)
        await self._save()

    async def _undo_units(self) -> None:
        if not (leaving := self._now.leaving_units):
            return
        if names := self._now.units_to_disable:
            await systemctl(self._connection, [f"disable {name}" for name in names])
        for name in self._now.units_to_stop:
            with self._or_warning("it runs until the next boot"):
                await stop_units(self._connection, [Change("stop", f"unit {name}")], self._report)
            await systemctl(self._connection, [f"reset-failed {name}"])
        self._record.restarts = self._now.restarts(())
        for unit in leaving:
            del self._record.units[unit.name]
        await self._look_again()

    async def _install_packages(self, bundle: Bundle | None) -> None:
        if names := self._now.missing_packages:
            await install(self._connection, names, self._report, bundle)
            await self._look_again()
        if names := self._now.missing_packages:
            what = f"apt has installed other packages for {', '.join(names)}"
            raise Refusal(what, where=self._connection.name, fix="name real packages, not virtual ones")

    async def _change_files(self, is_due: Callable[[str], bool]) -> None:
        if leaving := list(filter(is_due, self._now.leaving_files)):
            await self._restore_files(leaving)
            await self._look_again()
        if paths := list(filter(is_due, self._now.files_to_write)):
            await self._keep_originals(paths)
            await self._write_files(paths)
            await self._look_again()

    async def _restore_files(self, paths: Sequence[str]) -> None:
        await self._announce(paths)
        kept = [path for path in paths if self._record.files[path].existed]
        folders = self._record.folders - folders_of(self._record.files.keys() - set(paths))
        operations = [f"copy {original_of(path)} {path}" if path in kept else f"remove {path}" for path in paths]
        await self._run_script([*operations, *(f"prune {folder}" for folder in sorted(folders, reverse=True))])
        self._record.folders -= folders
        for path in paths:
            del self._record.files[path]
            self._say(f"{'restored' if path in kept else 'removed'} file {path}")
        await self._save()
        await self._run_script(f"remove {original_of(path)}" for path in kept)

    async def _keep_originals(self, paths: Sequence[str]) -> None:
        present, new = self._now.facts.paths, [path for path in paths if path not in self._record.files]
        for path in present.keys() & set(paths):
            if present[path].kind not in ("file", "link"):
                raise Refusal(f"{path} exists, and is no file", where=self._connection.name, fix="choose another path")
        if existing := [path for path in new if path in present]:
            # Writing the record creates the private folder, and tells the next run that the folder exists.
            await write_record(self._connection, self._record)
            await self._run_script(f"copy {path} {original_of(path)}" for path in existing)
        self._record.folders |= folders_of(new) - present.keys()
        self._record.files |= {path: FileRecord(path in existing) for path in new}

    async def _write_files(self, paths: Sequence[str]) -> None:
        await self._announce(paths)
        await self._connection.put(*(self._files[path].file for path in paths))
        for path in paths:
            self._note_file(path, self._files[path].source)
            self._say(f"wrote file {path}")
        await self._save()

    async def _announce(self, paths: Sequence[str]) -> None:
        """Record that these files are about to change, and the restarts and reload that this requires."""
        self._record.restarts = self._now.restarts(paths)
        self._record.reload |= any(map(_READ_BY_SYSTEMD.match, paths))
        for path in paths:
            self._note_file(path, "")
        await self._save()

    def _note_file(self, path: str, source: str) -> None:
        recorded = self._record.files[path]
        self._record.files[path] = FileRecord(recorded.existed, source, (self._files.get(path) or recorded).readers)

    async def _undo_kernel(self) -> None:
        for key, value in self._now.sysctls_to_restore.items():
            # The kernel does not take back every value that it has had, such as 0 for vm.dirty_bytes.
            with self._or_warning("it gets its former value at the next boot"):
                await self._set_sysctl(key, value)
        for name in self._now.modules_to_unload:
            with self._or_warning("it stays loaded until the next boot"):
                # Not `modprobe -r`, which also removes the modules that it needs.
                await self._connection.run(f"PATH=/usr/sbin:/sbin rmmod {shlex.quote(name)}")
                self._say(f"unloaded {name}")

    async def _change_kernel(self) -> None:
        if names := self._now.modules_to_load:
            await load_modules(self._connection, names)
            self._say(f"loaded {', '.join(names)}")
            await self._look_again()
        pending, present = self._now.sysctls_to_set, self._now.facts.sysctls
        if unknown := ", ".join(key for key in pending if key not in present):
            fix = "correct the name, or add the module that has it to `modules`"
            raise Refusal(f"the kernel has no setting {unknown}", where=self._connection.name, fix=fix)
        self._record.sysctls = {key: present[key].value for key in pending} | self._record.sysctls
        await self._save()
        for key, value in pending.items():
            await self._set_sysctl(key, value)

    async def _set_sysctl(self, key: str, value: str) -> None:
        if self._now.facts.sysctls[key].value != value:
            await write_sysctls(self._connection, {key: value})
            self._say(f"set {key} = {value}")

    async def _run_units(self) -> None:
        if self._record.reload:
            await systemctl(self._connection, ["daemon-reload"])
            await self._look_again()
        named = {name for entry in self._files.values() for name in entry.readers} - {*self._settings.units}
        restarts = {name for name in self._now.restarts(()) if self._now.unit(name).load != "not-found"}
        for name in sorted(restarts - named - {*self._settings.units}):
            # No change to the document could fix this unit, so its failure must not fail every deployment.
            with self._or_warning("its files are as they were before"):
                await self._restart(name)
        for name in sorted(restarts & named):
            await self._restart(name)
        changes = list(self._now.unit_changes(restarts & {*self._settings.units}))
        state = DesiredState(units=tuple(map(Unit, self._settings.units)))
        await run_units(self._connection, state, self._now.facts, changes, self._report)

    async def _restart(self, name: str) -> None:
        """Restart a unit that is not declared, and leave it enabled or disabled."""
        state = DesiredState(units=(Unit(name, enabled=not needs_enabling(Unit(name), self._now.unit(name))),))
        await run_units(self._connection, state, self._now.facts, [Change("restart", f"unit {name}")], self._report)
        self._record.restarts.discard(name)
        await self._save()

    async def _finish(self) -> None:
        record = self._record
        record.restarts, record.reload = set(), False
        record.sysctls = {key: record.sysctls[key] for key in self._settings.sysctls}
        record.modules = {name: record.modules[name] for name in self._settings.modules}
        for path, entry in self._files.items():
            self._note_file(path, entry.source)
        await (self._save() if record else remove_record(self._connection))

    async def _look_again(self) -> None:
        moved()
        facts = await gather(self._connection, needed_facts(self._now.declared, self._record))
        self._now = replace(self._now, facts=facts)

    async def _save(self) -> None:
        if self._record.text != self._saved:
            await write_record(self._connection, self._record)
            self._saved = self._record.text

    async def _run_script(self, operations: Iterable[str]) -> None:
        if text := "".join(f"{operation}\n" for operation in operations):
            completed = await self._connection.run(_ORIGINALS, stdin=text, check=False)
            if completed.status:
                what = f"a file cannot be set aside or put back: {last_lines(completed.stderr, 2)}"
                raise Trouble(what, where=self._connection.name)

    @contextmanager
    def _or_warning(self, consequence: str) -> Iterator[None]:
        try:
            yield
        except Transient:
            raise
        except Trouble as trouble:
            # Cut off the journal's lines, which may quote a secret that is no longer declared.
            reason = trouble.what.partition(". Its last journal lines")[0]
            self._report(f"{self._connection.name}: {reason}; {consequence}", "warning")

    def _say(self, text: str) -> None:
        self._report(f"{self._connection.name}: {text}")
