"""The plans that a server keeps of an environment, and their approval."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.home.losses import loss_lines
from core.api.home.runs import Preview
from core.api.status import EnvironmentStatus
from core.api.team.tasks import StoredPlan
from core.progress.plan_summary import plan_summary
from core.support.errors import Refusal
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.question import Question
from tui.lifecycle.asking import (
    confirm,
    confirm_by_name,
    require_role,
    show_sentences,
)
from tui.lifecycle.list_page import ListPage, Row, number_column, text_column, time_column
from tui.runs.plan_screen import PlanScreen
from tui.state.console_actions import missing_role
from tui.state.shared import SharedState
from tui.widgets.glyphs import State
from tui.widgets.table import Column, Table
from tui.widgets.table_lines import TableLines


def _standing(plan: StoredPlan) -> tuple[str, State]:
    if plan.stale:
        return "stale", "stale"
    if plan.approved_by:
        return f"approved by {plan.approved_by}", "ready"
    return ("needs approval", "degraded") if plan.needs_approval else ("valid", "ready")


def _subject(plan: StoredPlan) -> str:
    return f"{plan.action} {plan.target}".strip()


def _summary(plan: StoredPlan) -> str:
    standing = f"stale: {plan.stale}" if plan.stale else _standing(plan)[0]
    return f"Plan {plan.id} by {plan.made_by}, for `{_subject(plan)}`: {standing}"


def _sentences(plan: StoredPlan) -> list[str]:
    return [_summary(plan), *(f"Lost for good: {line}" for line in loss_lines(plan.losses)), *plan.warnings]


def _table() -> Table[Row[StoredPlan]]:
    columns: list[Column[Row[StoredPlan]]] = [
        number_column("PLAN", lambda plan: plan.id),
        text_column("ACTION", _subject, stays=True),
        text_column("STATE", lambda plan: _standing(plan)[0], shows_state=True, stays=True),
        number_column("LOSSES", lambda plan: len(plan.losses), right=True, stays=True),
        text_column("BY", lambda plan: plan.made_by),
        time_column("MADE", lambda plan: plan.created),
    ]
    return Table(columns, lambda row: _standing(row.record)[1])


def _require_valid(plan: StoredPlan) -> None:
    if plan.stale:
        raise Refusal(f"plan {plan.id} is stale: {plan.stale}")


class PlansScreen(ListPage[StoredPlan], inherit_bindings=True):
    """Lists a server's plans. `deploy` returns whether its run has begun, which the main screen then shows."""

    NAME = "plans"
    KEYS = (("enter", "Steps"), ("A", "Approve"), ("U", "Withdraw the approval"), ("D", "Deploy"), ("esc", "Back"))
    EMPTY = "the server keeps no plan of this environment"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("A", "approve", "Approve", id="plans.approve"),
        Binding("U", "withdraw", "Withdraw the approval", id="plans.withdraw"),
        Binding("D", "deploy", "Deploy this plan", id="plans.deploy"),
    ]

    def __init__(
        self, shared: SharedState, environment: EnvironmentStatus, deploy: Callable[[StoredPlan], Awaitable[bool]]
    ) -> None:
        super().__init__(shared, f"Plans of {environment.environment} on {environment.server}", _table())
        self._status, self._start = environment, deploy

    async def read(self) -> Mapping[str, StoredPlan]:
        return {str(plan.id): plan for plan in await self.shared.backend().team.plans(self._status.environment)}

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        self.attempt("Plan", partial(self._show_steps, event.row.record))

    def action_approve(self) -> None:
        self.with_one("Approve", self._approve)

    def action_withdraw(self) -> None:
        self.with_one("Withdraw the approval", self._withdraw)

    def action_deploy(self) -> None:
        self.with_one("Deploy", self._deploy)

    async def _show_steps(self, listed: StoredPlan) -> None:
        plan = await self.shared.backend().team.plan(listed.environment, listed.id)

        async def preview() -> Preview:
            risks = tuple(dict.fromkeys(advice for step in plan.steps for advice in step.advice))
            notes = (_summary(plan), *plan.warnings)
            return Preview(plan.environment, plan.steps, risks=risks, simulated=plan.simulated, notes=notes)

        if not plan.steps:
            # A plan without steps, such as that of a restore, may still have losses.
            await show_sentences(self, f"Plan of {plan.environment}", [*_sentences(plan), "It has no steps."])
        elif await self.app.push_screen_wait(PlanScreen(self.shared, plan.environment, preview)):
            await self._deploy(plan)

    async def _approve(self, plan: StoredPlan) -> None:
        require_role(self.shared, self._status, "approve")
        _require_valid(plan)
        if not plan.needs_approval:
            raise Refusal(f"plan {plan.id} needs no approval")
        if await confirm_by_name(
            self, f"Approve plan {plan.id} of {plan.environment}?", _sentences(plan), plan.environment
        ):
            await self.carry_out(self.shared.backend().team.approve(plan.environment, plan.id))
            self.show_notice(f"plan {plan.id} of {plan.made_by} is approved", "ready")

    async def _withdraw(self, plan: StoredPlan) -> None:
        require_role(self.shared, self._status, "approve")
        if not plan.approved_by:
            raise Refusal(f"plan {plan.id} has no approval")
        if await confirm(self, f"Withdraw the approval of plan {plan.id}?", _summary(plan), "Withdraw"):
            await self.carry_out(self.shared.backend().team.withdraw_approval(plan.environment, plan.id))
            self.show_notice(f"plan {plan.id} is no longer approved", "ready")

    async def _deploy(self, plan: StoredPlan) -> None:
        _require_valid(plan)
        if plan.action in ("restore", "recover"):
            # The plan has neither a backup's passphrase nor the consequences that the user must confirm.
            raise Refusal(f"start `{plan.action}` again, which uses the approval of plan {plan.id}")
        if reason := missing_role(plan.action, self._status, self.shared.permissions.identity, plan.target):
            raise Refusal(reason)
        if plan.needs_approval and not plan.approved_by:
            raise Refusal(f"plan {plan.id} needs a second person's approval")
        title = f"Deploy plan {plan.id} of {plan.environment}?"
        # The list has no steps.
        steps = plan.steps or (await self.shared.backend().team.plan(plan.environment, plan.id)).steps
        summary = plan_summary(steps) if steps else {}
        question = Question(title, [(_summary(plan), "text")], "Deploy", "Back", defaults_to_no=True, summary=summary)
        if await self.app.push_screen_wait(ConfirmScreen(self.shared, question)) and await self._start(plan):
            self.dismiss(None)
