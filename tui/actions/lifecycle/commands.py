"""The `:` commands for backups, the trash, and a server's tasks, plans and tokens."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from core.api.home.losses import names_to_accept
from core.api.home.orders import DEPLOY_PLAN, Order
from core.api.local.files import Location
from core.api.status import EnvironmentStatus
from core.api.team.tasks import StoredPlan
from core.support.errors import Refusal
from tui.actions.consent import accept_losses
from tui.actions.lifecycle.files import back_up
from tui.actions.lifecycle.orders import run_order
from tui.actions.lifecycle.restores import restore, restore_any_file
from tui.actions.main_view import MainView
from tui.dialogs.choose import Choice, ChooseScreen
from tui.lifecycle.asking import (
    require_role,
)
from tui.lifecycle.backups_screen import BackupsScreen
from tui.lifecycle.plans_screen import PlansScreen
from tui.lifecycle.tasks_screen import TasksScreen
from tui.lifecycle.tokens_screen import TokensScreen
from tui.lifecycle.trash_screen import TrashScreen
from tui.state.command_parser import SERVER_COMMANDS
from tui.state.console_actions import Offer, offer_on


async def run_command(screen: MainView, verb: str, environments: Sequence[EnvironmentStatus]) -> None:
    """Run one of `LIFECYCLE_COMMANDS`, on the selected environment if it needs one."""
    if verb in _GENERAL:
        await _GENERAL[verb](screen)
        return
    candidates = {status.environment: status for status in environments if status.server or verb not in SERVER_COMMANDS}
    if not candidates:
        raise Refusal("no environment is on a server" if verb in SERVER_COMMANDS else "there is no environment yet")
    if name := await _choose(screen, list(candidates)):
        await _OF_ENVIRONMENT[verb](screen, candidates[name])


async def _choose(screen: MainView, names: Sequence[str]) -> str:
    """The selected environment, the only one, or the user's choice; "" if the user cancels."""
    if screen.line is not None and screen.line.environment.environment in names:
        return screen.line.environment.environment
    if len(names) == 1:
        return names[0]
    dialog = ChooseScreen(screen.shared, "Of which environment?", [Choice(name, name) for name in names])
    chosen = await screen.app.push_screen_wait(dialog)
    return chosen[0] if chosen else ""


def _allowed(screen: MainView, status: EnvironmentStatus, action: str) -> Offer:
    """The offer of an action for the environment as it is now. Raises `Refusal` if the action is refused."""
    offer = offer_on(screen.status_of(status.environment) or status, action, screen.shared.permissions)
    if offer.refusal is not None:
        raise Refusal(offer.refusal)
    return offer


async def _backup(screen: MainView, status: EnvironmentStatus) -> None:
    await back_up(screen, _allowed(screen, status, "backup"))


async def _backups(screen: MainView, status: EnvironmentStatus) -> None:
    async def restore_from(file: Location) -> bool:
        # A restore is refused whenever a recovery would be.
        _allowed(screen, status, "recover")
        return await restore(screen, file)

    require_role(screen.shared, status, "restore")
    screen.app.push_screen(BackupsScreen(screen.shared, status, partial(_backup, screen, status), restore_from))


async def _tasks(screen: MainView, status: EnvironmentStatus) -> None:
    screen.app.push_screen(TasksScreen(screen.shared, status, screen.show_run))


async def _plans(screen: MainView, status: EnvironmentStatus) -> None:
    async def deploy(plan: StoredPlan) -> bool:
        if not await accept_losses(screen, plan.environment, plan.losses):
            return False
        order = Order(DEPLOY_PLAN, plan=plan.id, accepted=tuple(names_to_accept(plan.losses)))
        return await run_order(screen, f"Plan {plan.id} of {plan.environment}", plan.environment, order)

    screen.app.push_screen(PlansScreen(screen.shared, status, deploy))


async def _trash(screen: MainView) -> None:
    screen.app.push_screen(TrashScreen(screen.shared, screen.action_retry))


async def _tokens(screen: MainView) -> None:
    if not ((identity := screen.shared.permissions.identity) and identity.administrator):
        raise Refusal("this needs the login of a server's administrator")
    screen.app.push_screen(TokensScreen(screen.shared))


_GENERAL = {"restore": restore_any_file, "trash": _trash, "tokens": _tokens}
_OF_ENVIRONMENT = {"backup": _backup, "backups": _backups, "tasks": _tasks, "plans": _plans}
