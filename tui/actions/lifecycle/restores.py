"""Restores and recoveries: the user reads what they lose, and types the environment's name."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from core.api.home.backups import VolumeChoice, is_folder
from core.api.home.losses import NotAccepted
from core.api.home.orders import RECOVER, RESTORE, Order
from core.api.home.prompts import Passphrase, known_passphrase
from core.api.local.files import Location, expand_location, expand_path
from core.api.team.interface import SNAPSHOT_PREFIX
from core.support.errors import Refusal
from tui.actions.lifecycle.orders import accept_refused, run_order
from tui.actions.main_view import MainView
from tui.dialogs.form import Field, Value
from tui.dialogs.question import Question
from tui.lifecycle.asking import (
    PASSPHRASE,
    ask,
    confirm_by_name,
    path_field,
)
from tui.state.console_actions import Offer
from tui.widgets.background_work import show_wait
from tui.widgets.messages import Notice

_ROLL_BACK = Field("roll-back", "Undo an upgrade", "flag", "no", help="also go back to the versions of that time")
_VOLUMES = Field("volumes", "With the data of volumes", "flag", "yes", help="no leaves their data as it is")
_ONE_VOLUME = (
    Field("volume", "Only this volume", optional=True, help="a name such as ledger; nothing else goes back then"),
    Field("into", "That volume goes to", optional=True, help="ENVIRONMENT[/COMPONENT[/CLAIM]], or ./FOLDER"),
)


async def restore_any_file(screen: MainView) -> None:
    """Restore from a file that the user names; its environment may be gone."""
    text = "Takes clusters back to a backup or a snapshot. A backup also recreates an environment that is gone."
    field = path_field(
        "file", "File", "", "a path or s3://…; a directory means its newest backup", _require_file, buckets=True
    )
    if values := await ask(screen, Question("Restore from a file", [(text, "text")], "Continue"), [field]):
        await restore(screen, expand_location(str(values["file"])))


def _require_file(path: Path) -> None:
    if not path.is_dir():
        path.open("rb").close()


async def restore(screen: MainView, file: Location) -> bool:
    """Restore a backup or a snapshot; returns whether that has begun."""
    api = screen.shared.backend()
    backups = [listed for listed in await api.transfer.backups([file]) if listed.format or listed.scheduled]
    question = Question(
        f"Restore {file.name}", [("Nothing is changed yet: next comes what would be lost.", "text")], "Continue"
    )
    # A scheduled backup that is listed without a passphrase is of a document of this home, which names it.
    is_unlocked = str(file).startswith(SNAPSHOT_PREFIX) or all(backup.scheduled and backup.label for backup in backups)
    fields = [] if is_unlocked else [PASSPHRASE]
    if any(backup.label.volumes if backup.label else backup.scheduled for backup in backups):
        fields.append(_VOLUMES)
    elif backups:
        question = replace(question, sentences=[("The file has no data of volumes.", "warn"), *question.sentences])
    fields += [_ROLL_BACK, *(_ONE_VOLUME if _VOLUMES in fields else ())]
    if not (values := await ask(screen, question, fields)):
        return False
    show_wait(f"reading {file.name}")
    passphrase, roll_back = known_passphrase(str(values.get("passphrase", ""))), bool(values["roll-back"])
    if values.get("volume") or values.get("into"):
        return await _restore_volume(screen, file, passphrase, values)
    point = await api.restores.restore_point(file, passphrase, with_volumes=bool(values.get("volumes", True)))
    order = Order(
        RESTORE,
        file=str(point.file),
        passphrase=point.passphrase.encode(),
        volumes=point.with_volumes,
        roll_back=roll_back,
    )

    async def describe(accepted: Sequence[str]) -> list[str]:
        return [*point.notes, *await api.restores.describe_restore(point, accepted, roll_back=roll_back)]

    return await _confirm_and_run(screen, f"Restore {point.environment}", point.environment, order, describe)


async def _restore_volume(
    screen: MainView, file: Location, passphrase: Passphrase, values: Mapping[str, Value]
) -> bool:
    restores, name, into = screen.shared.backend().restores, str(values["volume"] or ""), str(values["into"] or "")
    if not name or values["roll-back"] or not values["volumes"]:
        raise Refusal("to restore one volume, name it, with the data of volumes and without undoing an upgrade")
    if is_folder(into):
        screen.show_notice(Notice(await restores.extract_volume(file, passphrase, name, expand_path(into)), "ready"))
        return True
    return await restore_volume(screen, file, passphrase, name, into)


async def restore_volume(screen: MainView, file: Location, passphrase: Passphrase, name: str, into: str = "") -> bool:
    """Restore one volume in an environment; returns whether that has begun."""
    restores = screen.shared.backend().restores
    point = await restores.volume_point(file, passphrase, VolumeChoice(name, into))
    secret, describe = point.passphrase.encode(), partial(restores.describe_restore, point)
    order = Order(RESTORE, file=str(point.file), passphrase=secret, volumes=True, volume=name, into=into)
    return await _confirm_and_run(screen, f"Restore {name} in {point.environment}", point.environment, order, describe)


async def recover(screen: MainView, offer: Offer) -> None:
    """Restart an etcd that has lost its quorum from its remaining members."""
    name, cluster = offer.selection.environment.environment, offer.selection.place
    describe = partial(screen.shared.backend().restores.describe_recovery, name, cluster)
    await _confirm_and_run(screen, f"Recover {name}/{cluster}", name, Order(RECOVER, cluster), describe)


async def _confirm_and_run(
    screen: MainView,
    title: str,
    environment: str,
    order: Order,
    describe: Callable[[Sequence[str]], Awaitable[Sequence[str]]],
) -> bool:
    show_wait(f"{environment}: checking what would be lost")
    try:
        consequences = await describe(order.accepted)
    except NotAccepted as refusal:
        accepted = await accept_refused(screen, environment, refusal)
        return accepted is not None and await _confirm_and_run(
            screen, title, environment, replace(order, accepted=accepted), describe
        )
    is_confirmed = await confirm_by_name(screen, f"{title}?", consequences, environment)
    return is_confirmed and await run_order(screen, title, environment, order)
