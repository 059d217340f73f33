"""Restores the data of one application from a backup."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.data_ages import age_of_copy, data_title
from core.api.home.backups import BackupFile
from core.api.home.prompts import known_passphrase
from core.api.status import DataStatus
from tui.actions.main_view import MainView
from tui.dialogs.choose import Choice, choose_one
from tui.dialogs.question import Question
from tui.lifecycle.asking import PASSPHRASE, ask
from tui.lifecycle.list_page import moment_text
from tui.state.application_facts import data_of, name_in_backups
from tui.state.console_actions import Offer
from tui.widgets.background_work import show_wait
from tui.widgets.health import age
from tui.widgets.messages import Notice


async def restore_data(screen: MainView, offer: Offer) -> None:
    """Let the user choose a volume and a backup that has it; nothing else goes back."""
    from tui.actions.lifecycle.restores import restore_volume
    from tui.lifecycle.backups_table import of_backup

    component = offer.selection.component
    assert component is not None, "this action is only offered for components"
    if (data := await _choose_data(screen, offer)) is None:
        return
    name = name_in_backups(component, data)
    if (backup := await _choose_backup(screen, offer, name)) is None:
        return
    question = Question(
        f"Restore {name}", [("Nothing is changed yet: next comes what would be lost.", "text")], "Continue"
    )
    if (values := await ask(screen, question, [PASSPHRASE]) if of_backup(backup).needs_passphrase else {}) is not None:
        show_wait(f"reading {backup.path.name}")
        await restore_volume(screen, backup.path, known_passphrase(str(values.get("passphrase", ""))), name)


async def _choose_data(screen: MainView, offer: Offer) -> DataStatus | None:
    status, component, now = offer.selection.environment, offer.selection.component, screen.shared.clock()
    profile = await screen.shared.backend().applications.profile(status.environment, offer.selection.place)
    volumes = data_of(status, component, profile.applications) if component else []
    if not volumes:
        screen.show_notice(Notice(f"no claim, volume or host path of {offer.target} is known", "unknown"))
    choices = [(Choice(data.name, data_title(data), age_of_copy(data, now, age)), data) for data in volumes]
    return await choose_one(screen.app, screen.shared, f"Restore which data of {offer.target}?", choices)


async def _choose_backup(screen: MainView, offer: Offer, name: str) -> BackupFile | None:
    from tui.lifecycle.backups_screen import known_backups

    show_wait(f"looking for backups of {name}")
    backups = _having(await known_backups(screen.shared, offer.selection.environment), name)
    if not backups:
        screen.show_notice(Notice(f"no known backup has {name}; :restore takes any file", "unknown"))
    choices = [(Choice(str(backup.path), _time(backup), backup.path.name), backup) for backup in backups]
    return await choose_one(screen.app, screen.shared, f"Restore {name} from which backup?", choices)


def _having(backups: Sequence[BackupFile], name: str) -> list[BackupFile]:
    """The backups that may have a volume, newest first; a label names only those that it lacks."""
    labelled = [(backup.label, backup) for backup in backups if backup.label and not backup.problem]
    having = [(label.time, backup) for label, backup in labelled if label.volumes and name not in (label.omitted or ())]
    return [backup for _, backup in sorted(having, key=lambda pair: -pair[0])]


def _time(backup: BackupFile) -> str:
    return moment_text(backup.label.time if backup.label else None)
