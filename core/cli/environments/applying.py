"""`gondolier apply` and `gondolier up`: the commands that read a document from a file."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from core.api.home.losses import Consent
from core.cli.consent import accept_loss_option
from core.cli.environments.document_files import FILE, NamedDocument, read_document_file
from core.cli.environments.drafts import draft_record, print_draft, print_draft_notes
from core.cli.environments.plan_lines import plan_json, shown_plan
from core.cli.environments.take_over import deploy_asking, take_over_option
from core.cli.output import print_json_line, say
from core.cli.prompts import ask, at_terminal
from core.cli.running import (
    WRONG_USAGE,
    is_verbose,
    json_option,
    run,
    run_foreground,
    run_options,
    stop,
)
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.documents import DocumentState
    from core.api.home.foreground import Outcome
    from core.api.home.plans import Plan
    from core.api.home.printer import Printer

_local_option = click.option("--local", is_flag=True, help="Keep a new environment in this home, not on its server.")


def _file_parameters(command: Callable[..., Any]) -> Callable[..., Any]:
    text = "The document, as in kubectl; the same as FILE."
    option = click.option("-f", "--filename", "named", metavar="FILE", type=FILE, multiple=True, help=text)
    return click.argument("file", type=FILE, required=False)(option(command))


def _read_document(file: Path | None, named: Sequence[Path]) -> NamedDocument:
    files = [*named, file] if file else named
    if len(files) != 1:
        raise click.UsageError(
            "name one FILE: an environment has one document" if files else "Missing argument 'FILE'."
        )
    return read_document_file(files[0])


@click.command()
@_file_parameters
@_local_option
@json_option
def apply(file: Path | None, named: tuple[Path, ...], local: bool, as_json: bool) -> None:
    """Check the document FILE ("-" for standard input) and save it as the draft of its environment."""
    document = _read_document(file, named)
    message = run(document.save, local=local)
    print_draft(document.environment, message, as_json=as_json)


@click.command()
@_file_parameters
@_local_option
@click.option("-y", "--yes", is_flag=True, help="Deploy without asking; a loss still needs its name.")
@take_over_option
@accept_loss_option
@run_options
def up(
    file: Path | None,
    named: tuple[Path, ...],
    *,
    local: bool,
    yes: bool,
    take_over: tuple[str, ...],
    accepted: tuple[str, ...],
    as_json: bool,
) -> None:
    """Apply the document FILE, show its plan, ask, and deploy it."""
    document = _read_document(file, named)
    if not (yes or at_terminal()):
        stop(WRONG_USAGE, "no terminal to ask whether to deploy: use --yes, or `gondolier apply` and `gondolier plan`")
    propose = partial(_propose, document=document, take_over=take_over, asking=not yes, as_json=as_json)
    state, planned = run(propose, local=local)

    async def deploy(backend: BackendApi, out: Printer, machines: Collection[str], consent: Consent) -> Outcome:
        await _require_unchanged(backend, state)
        still_planned = planned if machines == take_over else None
        return await backend.foreground.deploy(state.environment, out, machines, consent, planned=still_planned)

    run_foreground(
        lambda backend, out: deploy_asking(take_over, accepted, partial(deploy, backend, out)),
        as_json=as_json,
        local=local,
    )


async def _propose(
    backend: BackendApi, document: NamedDocument, take_over: Sequence[str], *, asking: bool, as_json: bool
) -> tuple[DocumentState, list[str] | None]:
    """Save the draft, show its plan and get the user's approval.

    Returns the state that the plan is about, and the ids of its steps, unless it has waited for an answer.
    """
    environment = document.environment
    await backend.foreground.check_deployable(environment)
    record = draft_record(environment, await document.save(backend))
    await print_draft_notes(backend, environment)
    state = await backend.documents.state(environment)
    plan = await backend.plans.deployment(environment, take_over)
    _print_proposal(record, plan, as_json=as_json)
    if asking and (plan.steps or state.text != state.deployed):
        await _require_approval(environment)
        return state, None
    return state, [step.id for step in plan.steps]


def _print_proposal(record: dict[str, Any], plan: Plan, *, as_json: bool) -> None:
    if as_json:
        print_json_line({"time": time.time(), **record, "plan": plan_json(plan)})
        return
    lines = shown_plan(record["environment"], plan, brief=not is_verbose())
    for line in [*lines, *(f"warning: {warning}" for warning in record["warnings"])]:
        say(line)


async def _require_approval(environment: str) -> None:
    if (await ask(f"Deploy {environment}? [y/N] ")).strip().lower() not in ("y", "yes"):
        raise Refusal("nothing was deployed", fix=f"the draft is saved; `gondolier deploy {environment}` deploys it")


async def _require_unchanged(backend: BackendApi, planned: DocumentState) -> None:
    """A question may wait for hours, and another command may replace the draft or deploy meanwhile."""
    current = await backend.documents.state(planned.environment)
    if (current.text, current.version) != (planned.text, planned.version):
        raise Refusal("its document has changed since this plan", where=planned.environment, fix="repeat the command")
