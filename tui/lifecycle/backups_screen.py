"""An environment's backups and snapshots."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.home.backups import BackupFile, server_refusal
from core.api.home.prompts import known_passphrase
from core.api.local.files import BucketPath, Location, expand_location, location
from core.api.status import EnvironmentStatus
from core.api.team.interface import SNAPSHOT_PREFIX
from core.support.errors import Refusal
from tui.dialogs.question import Question
from tui.lifecycle.asking import (
    PASSPHRASE,
    ask,
    path_field,
    require_directory,
    show_sentences,
)
from tui.lifecycle.backups_table import SavedState, backups_table, describe_saved, of_backup, of_snapshot
from tui.lifecycle.list_page import ListPage
from tui.state.saved_lines import SavedLines
from tui.state.shared import SharedState
from tui.widgets.background_work import show_wait
from tui.widgets.table_lines import TableLines

_DIRECTORIES = "backup-directories"


def remember_directory(directory: Location) -> None:
    """Remember a directory with backups.

    The journal knows neither where a server's backups were downloaded to, nor the directories of other homes.
    """
    SavedLines(_DIRECTORIES).add(str(directory))


async def backup_directories(shared: SharedState, environment: str) -> list[Location]:
    """The directories that are known to have backups, and are there now; the likeliest for the next one first."""
    known = [
        *await shared.backend().backups.directories(environment),
        *map(location, SavedLines(_DIRECTORIES).lines[::-1]),
    ]
    # In a thread, because a share may hang.
    return await asyncio.to_thread(list, filter(_is_there, dict.fromkeys(known)))


async def known_backups(shared: SharedState, environment: EnvironmentStatus) -> list[BackupFile]:
    """The environment's backups in the known directories, and on its server."""
    transfer, name = shared.backend().transfer, environment.environment
    files = await transfer.backups(await backup_directories(shared, name))
    if environment.server:
        files = [*files, *await transfer.backups([Path(f"{SNAPSHOT_PREFIX}{name}")])]
    return [file for file in files if not file.hidden and (file.label is None or file.label.environment == name)]


def _is_there(directory: Location) -> bool:
    return isinstance(directory, BucketPath) or os.access(directory, os.R_OK | os.X_OK)


class BackupsScreen(ListPage[SavedState], inherit_bindings=True):
    """Lists an environment's backups and snapshots.

    `restore` returns whether its run has begun, which the main screen then shows.
    """

    NAME = "backups"
    KEYS = (
        ("n", "New"),
        ("v", "Verify"),
        ("t", "Rehearse"),
        ("R", "Restore"),
        ("a", "Directory"),
        ("enter", "Details"),
        ("esc", "Back"),
    )
    EMPTY = "no backup or snapshot is known yet"
    INTERVAL = 10.0

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("n", "back_up", "Make a backup", id="backups.new"),
        Binding("v", "verify", "Verify", id="backups.verify"),
        Binding("t", "rehearse", "Rehearse a restore", id="backups.rehearse"),
        Binding("R", "restore", "Restore", id="backups.restore"),
        Binding("a", "add", "Also list the backups in another directory", id="backups.add"),
    ]

    def __init__(
        self,
        shared: SharedState,
        environment: EnvironmentStatus,
        back_up: Callable[[], Awaitable[None]],
        restore: Callable[[Location], Awaitable[bool]],
    ) -> None:
        super().__init__(shared, f"Backups and snapshots of {environment.environment}", backups_table())
        self._environment, self._back_up, self._restore = environment.environment, back_up, restore
        self._status = environment
        self._verified: dict[SavedState, SavedState] = {}

    async def read(self) -> Mapping[str, SavedState]:
        api, name = self.shared.backend(), self._environment
        listed = [*map(of_backup, await known_backups(self.shared, self._status))]
        listed += map(of_snapshot, await api.backups.snapshots(name))
        return {str(saved.path): self._verified.get(saved, saved) for saved in listed}

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        saved = event.row.record
        self.attempt(
            "Details", partial(show_sentences, self, f"{saved.kind} of {self._environment}", describe_saved(saved))
        )

    def action_back_up(self) -> None:
        self.attempt("Make a backup", self._back_up)

    def action_verify(self) -> None:
        self.with_marked("Verify", self._verify)

    def action_rehearse(self) -> None:
        self.with_one("Rehearse", self._rehearse)

    def action_restore(self) -> None:
        self.with_one("Restore", self._restore_from)

    def action_add(self) -> None:
        self.attempt("Add a directory", self._add)

    async def _verify(self, chosen: Sequence[SavedState]) -> None:
        subject = chosen[0].path.name if len(chosen) == 1 else f"{len(chosen)} files"
        text = "Decrypts and reads all snapshots, keys and volumes. Nothing is changed."
        question = Question(f"Verify {subject}", [(text, "text")], "Verify")
        is_locked = (saved.needs_passphrase for saved in chosen)
        values = {} if not any(is_locked) else await ask(self, question, [PASSPHRASE])
        if values is not None:
            results = [await self._verify_one(saved, str(values.get("passphrase", ""))) for saved in chosen]
            self.lines.clear_marks()
            problems = "; ".join(f"{saved.path.name}: {saved.problem}" for saved in results if saved.problem)
            self.show_notice(problems or f"verified: {subject}", "failed" if problems else "ready")

    async def _verify_one(self, saved: SavedState, passphrase: str) -> SavedState:
        api = self.shared.backend()
        show_wait(f"verifying {saved.path.name}")
        if saved.is_snapshot:
            problem = await api.backups.verify_snapshot(self._environment, saved.path.name)
        else:
            typed = passphrase if saved.needs_passphrase else ""
            problem = (await api.transfer.backups([saved.path], known_passphrase(typed)))[0].problem
        # The key is the whole listed record, so that the result does not apply to another file of this name.
        listed = replace(saved, problem="", verified=False)
        self._verified[listed] = replace(saved, problem=problem, verified=True)
        return self._verified[listed]

    async def _rehearse(self, saved: SavedState) -> None:
        if self._status.server:
            raise server_refusal(self._environment)
        if saved.is_snapshot:
            raise Refusal("a snapshot has no volumes", fix="choose a backup")
        text = "Starts each application on a copy of its volumes, without a network. Production keeps running."
        question = Question(f"Rehearse {saved.path.name}", [(text, "text")], "Rehearse")
        if (values := await ask(self, question, [PASSPHRASE]) if saved.needs_passphrase else {}) is None:
            return
        show_wait(f"rehearsing {saved.path.name}")
        passphrase = known_passphrase(str(values.get("passphrase", "")))
        rehearsed = await self.shared.backend().transfer.rehearse(saved.path, passphrase, lambda *_: None)
        show_wait("")
        title = f"The rehearsal of {saved.path.name} has {'passed' if rehearsed.passed else 'not passed'}"
        await show_sentences(self, title, ["\n".join(rehearsed.lines)])

    async def _restore_from(self, saved: SavedState) -> None:
        if await self._restore(saved.path):
            self.dismiss(None)

    async def _add(self) -> None:
        field = path_field(
            "directory", "Directory", "", "such as ~/backups or s3://BUCKET/FOLDER", require_directory, buckets=True
        )
        if values := await ask(self, Question("List the backups in another directory", [], "Add"), [field]):
            remember_directory(expand_location(str(values["directory"])))
