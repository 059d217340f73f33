"""`gondolier rollback`."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import asdict
from functools import partial
from typing import TYPE_CHECKING

import click

from core.actions.declared import KEEPING_DATA, ROLLBACK
from core.api.home.losses import Consent
from core.cli.arguments import HOST, POD, Targets, target_argument
from core.cli.consent import accept_loss_option, with_consent
from core.cli.environments.plan_lines import plan_json, print_plan, shown_plan, stop_if_refused
from core.cli.output import columns, print_json_line, say
from core.cli.prompts import ask, at_terminal
from core.cli.running import WRONG_USAGE, print_json, run, run_foreground, run_options, split_target, stop
from core.support.errors import Refusal
from core.support.times import local_minute

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome
    from core.api.home.printer import Printer
    from core.api.home.runs import DeployedVersion


@click.command()
@target_argument("ENVIRONMENT/COMPONENT[/APPLICATION]", Targets((POD, HOST), parts=True))
@click.option("--keep-data", is_flag=True, help="Bring back only the version; its volumes stay as they are.")
@click.option("--plan", "only_plan", is_flag=True, help="Show the steps and the losses; change nothing.")
@click.option("--list", "listing", is_flag=True, help="List the versions: which, since when, and by whom.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask. Taking data back still needs --accept-loss.")
@accept_loss_option
@run_options
def rollback(
    target: str, *, keep_data: bool, only_plan: bool, listing: bool, yes: bool, accepted: tuple[str, ...], as_json: bool
) -> None:
    """Bring back the previous version of a pod, or of applications on a Docker host, with the data that it had.

    It changes the deployed document. Your own file still has the newer version.
    """
    (environment, place), action = split_target(target), KEEPING_DATA if keep_data else ROLLBACK
    if listing:
        _list(environment, place, as_json=as_json)
    elif only_plan:
        print_plan(
            environment,
            planned := run(lambda backend: backend.plans.action(environment, place, action)),
            as_json=as_json,
        )
        stop_if_refused(planned)
    elif not (yes or at_terminal()):
        stop(WRONG_USAGE, "no terminal to ask whether to roll back: use --yes, or --plan")
    else:
        version = run(lambda backend: _propose(backend, environment, place, action, asking=not yes, as_json=as_json))

        async def start(backend: BackendApi, out: Printer, consent: Consent) -> Outcome:
            # Another deployment would have made another version the previous one.
            if (await backend.documents.state(environment)).version != version:
                raise Refusal("its document has changed since this plan", where=environment, fix="repeat the command")
            return await backend.foreground.act(environment, place, action, out, consent)

        run_foreground(lambda backend, out: with_consent(accepted, partial(start, backend, out)), as_json=as_json)


async def _propose(
    backend: BackendApi, environment: str, place: str, action: str, *, asking: bool, as_json: bool
) -> int:
    """Show the plan and get the user's approval; returns the version of the document that the plan is about."""
    version = (await backend.documents.state(environment)).version
    plan = await backend.plans.action(environment, place, action)
    if as_json:
        print_json_line({"time": time.time(), "environment": environment, "plan": plan_json(plan)})
    for line in () if as_json else shown_plan(environment, plan) if plan.steps else ["only the document goes back"]:
        say(line)
    if refused := next((step for step in plan.steps if step.refused), None):
        raise Refusal(refused.trouble)
    if asking and (await ask(f"Roll {environment}/{place} back? [y/N] ")).strip().lower() not in ("y", "yes"):
        raise Refusal("nothing was rolled back")
    return version


def _list(environment: str, place: str, *, as_json: bool) -> None:
    component, _, application = place.partition("/")
    versions = run(lambda backend: backend.runs.versions(environment, component))
    versions = [version for version in versions if not application or application in version.images]
    if as_json:
        print_json([asdict(version) for version in versions])
        return
    for line in columns([["application", "version", "images", "since", "by", "deployment", ""], *map(_row, versions)]):
        say(line)


def _row(version: DeployedVersion) -> Sequence[str]:
    notes = ["current"] * version.is_current + ([f"data of {local_minute(version.copied)}"] if version.copied else [])
    names, images = ", ".join(version.images), ", ".join(version.images.values())
    return [
        names,
        str(version.number),
        images,
        local_minute(version.since),
        version.by,
        str(version.run),
        ", ".join(notes),
    ]
