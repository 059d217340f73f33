"""`gondolier plans`, `approve` and `tasks`: what a server keeps of plans, and its queue."""

from __future__ import annotations

from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.api.home.losses import loss_lines
from core.cli.arguments import environment_argument
from core.cli.environments.plan_lines import noted_plan, print_plan
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, print_result, require_name, run, run_foreground, run_options
from core.support.times import local_minute

if TYPE_CHECKING:
    from core.api.team.tasks import StoredPlan, Task

_ID = click.IntRange(1, 2**53)


@click.command()
@environment_argument
@click.argument("number", metavar="[ID]", type=_ID, required=False)
@json_option
def plans(environment: str, number: int | None, as_json: bool) -> None:
    """List the server's plans of ENVIRONMENT, among them the nightly ones for drift; or show one."""
    if number is not None:
        stored = run(lambda backend: backend.team.plan(environment, number))
        print_json(asdict(stored)) if as_json else print_plan(environment, noted_plan(stored), as_json=False)
        return
    listed = run(lambda backend: backend.team.plans(environment))
    if as_json:
        print_json([asdict(plan) for plan in listed])
        return
    for line in columns([["id", "made", "by", "of", "losses", "state"], *map(_plan_row, listed)]):
        say(line)


def _plan_row(plan: StoredPlan) -> list[str]:
    approval = (
        f"approved by {plan.approved_by}" if plan.approved_by else "needs approval" if plan.needs_approval else "valid"
    )
    subject = f"{plan.action} {plan.target}".strip()
    return [
        str(plan.id),
        local_minute(plan.created),
        plan.made_by,
        subject,
        str(len(plan.losses)),
        "stale" if plan.stale else approval,
    ]


@click.command()
@environment_argument
@click.argument("number", metavar="ID", type=_ID)
@click.option("-y", "--yes", is_flag=True, help="Do not ask for the name.")
@click.option("--withdraw", is_flag=True, help="Take the plan's approval back, whoever has given it.")
@json_option
def approve(environment: str, number: int, *, yes: bool, withdraw: bool, as_json: bool) -> None:
    """Approve somebody else's plan that loses something in a protected environment, or ends its protection."""
    if withdraw:
        run(lambda backend: backend.team.withdraw_approval(environment, number))
        print_result(f"plan {number} is no longer approved", as_json=as_json, environment=environment, plan=number)
        return
    if not yes:
        plan = run(lambda backend: backend.team.plan(environment, number))
        losses = [f"  {line}" for line in loss_lines(plan.losses)]
        lines = [f"Plan {number} of {plan.made_by} loses this for good:", *losses] if losses else []
        lines += [f"  {warning}" for warning in plan.warnings] + [
            f"`gondolier plans {environment} {number}` shows its steps."
        ]
        require_name(
            environment, f"Type the environment's name to approve it ({environment})", lines, "nothing was approved"
        )
    approved = run(lambda backend: backend.team.approve(environment, number))
    print_result(
        f"plan {number} of {approved.made_by} is approved", as_json=as_json, environment=environment, plan=number
    )


@click.command()
@environment_argument
@click.argument("number", metavar="[ID]", type=_ID, required=False)
@click.option("--cancel", is_flag=True, help="Take the task out of the queue, or stop its run.")
@run_options
def tasks(environment: str, number: int | None, cancel: bool, as_json: bool) -> None:
    """List the server's queue and earlier tasks of ENVIRONMENT; or follow one, which Ctrl-C leaves running."""
    if number is None and cancel:
        raise click.UsageError("--cancel needs the ID of a task")
    if number is None:
        _list_tasks(environment, as_json=as_json)
    elif cancel:
        task = run(lambda backend: backend.team.cancel_task(environment, number))
        message = f"task {number} is {'cancelled' if task.state == 'cancelled' else 'being stopped'}"
        print_result(message, as_json=as_json, environment=environment, task=number)
    else:
        run_foreground(lambda backend, out: backend.team.follow(environment, number, out), as_json=as_json)


def _list_tasks(environment: str, *, as_json: bool) -> None:
    listed = run(lambda backend: backend.team.tasks(environment))
    if as_json:
        print_json([asdict(task) for task in listed])
        return
    for line in columns([["id", "asked", "by", "for", "state", "result"], *map(_task_row, listed)]):
        say(line)


def _task_row(task: Task) -> list[str]:
    subject = f"{task.action} {task.target}".strip()
    return [str(task.id), local_minute(task.created), task.owner, subject, task.state, task.message.partition("\n")[0]]
