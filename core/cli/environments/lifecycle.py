"""The commands that change an environment, from `plan` to `destroy`."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from core.actions import COMPONENT_ACTIONS
from core.api.home.plans import Plan
from core.api.home.printer import Printer
from core.cli.arguments import (
    CLUSTER,
    HOST,
    POD,
    Choice,
    Targets,
    complete_machine,
    environment_argument,
    target_argument,
)
from core.cli.consent import accept_loss_option, with_consent
from core.cli.environments.document_files import FILE, NamedDocument, read_document_file
from core.cli.environments.drafts import print_draft_notes
from core.cli.environments.other_images import drafted_images, image_options
from core.cli.environments.plan_lines import noted_plan, print_plan, stop_if_refused
from core.cli.environments.take_over import deploy_asking, take_over_option
from core.cli.prompts import at_terminal
from core.cli.running import (
    json_option,
    print_result,
    require_name,
    run,
    run_foreground,
    run_options,
    split_target,
)

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome


def _complete_further(context: click.Context, parameter: click.Parameter, word: str) -> list[str]:
    return complete_machine(context, parameter, word) if context.params.get("only") else []


def _only_option(command: Callable[..., Any]) -> Callable[..., Any]:
    """An option has a fixed number of values, so the nodes after the first one arrive as arguments."""
    text = "Upgrade the control plane and these nodes; the others follow with a later deployment."
    further = click.argument("further", nargs=-1, metavar="", shell_complete=_complete_further)
    return click.option("--only", metavar="NODE...", multiple=True, shell_complete=complete_machine, help=text)(
        further(command)
    )


def _chosen_nodes(only: Sequence[str], further: Sequence[str]) -> list[str]:
    names = [name for word in (*only, *further) for name in word.replace(",", " ").split()]
    if further and not only:
        raise click.UsageError(f"Got unexpected extra argument ({' '.join(further)}): nodes follow --only")
    if only and not names:
        raise click.UsageError("--only needs the name of a node")
    return list(dict.fromkeys(names))


@click.command()
@environment_argument
@_only_option
@take_over_option
@click.option("-f", "--filename", "file", type=FILE, help="On a server: plan this document, and save no draft.")
@json_option
def plan(
    environment: str,
    *,
    only: tuple[str, ...],
    further: tuple[str, ...],
    take_over: tuple[str, ...],
    file: Path | None,
    as_json: bool,
) -> None:
    """Show the steps that a deployment would take, with their diffs; change nothing."""
    nodes = _chosen_nodes(only, further)

    document = read_document_file(file) if file else None

    async def work(backend: BackendApi) -> Plan:
        if document is not None:
            return noted_plan(await backend.team.plan_file(environment, await document.with_files(), take_over, nodes))
        await print_draft_notes(backend, environment)
        return await backend.plans.deployment(environment, take_over, nodes)

    planned = run(work)
    print_plan(environment, planned, as_json=as_json)
    stop_if_refused(planned)


@click.command()
@environment_argument
@_only_option
@image_options
@take_over_option
@accept_loss_option
@click.option(
    "--plan",
    "planned",
    metavar="ID|FILE",
    help="On a server: deploy this plan, or that of this document, unless it is stale.",
)
@run_options
def deploy(
    environment: str,
    *,
    only: tuple[str, ...],
    further: tuple[str, ...],
    take_over: tuple[str, ...],
    accepted: tuple[str, ...],
    planned: str | None,
    images: tuple[str, ...],
    loaded: tuple[str, ...],
    as_json: bool,
) -> None:
    """Deploy ENVIRONMENT as its document says.

    Exits with 0 when every step has succeeded. These conditions may still be false, so look at `gondolier status`:
    HostCertificatesValid while a host name has no certificate, AddonsReady if an add-on fails that the document does
    not need, VersionsMatch after --only, DaemonsRunning if one hangs, DisksHaveRoom, NoPressure, JobsSucceed,
    Served for a port that never answered, PodsConnected, DataPersistent, BackupVerified, BackupsOnSchedule,
    BackupKeysSaved, and BackupRehearsed.
    """
    nodes = _chosen_nodes(only, further)

    if planned is not None and (nodes or take_over):
        raise click.UsageError("a plan is deployed as it is: give --only and --take-over to `gondolier plan`")
    if planned is not None and (images or loaded):
        raise click.UsageError("a plan is deployed as it is: write its images into its document")
    chosen = None if planned is None else _chosen_plan(planned)

    async def work(backend: BackendApi, out: Printer) -> Outcome:
        if chosen is not None:
            stored = chosen if isinstance(chosen, int) else await chosen.with_files()
            return await with_consent(accepted, partial(backend.team.deploy_plan, environment, stored, out))
        async with drafted_images(backend, environment, images, loaded):
            await print_draft_notes(backend, environment)
            return await deploy_asking(
                take_over, accepted, partial(backend.foreground.deploy, environment, out, only=nodes)
            )

    run_foreground(work, as_json=as_json)


def _chosen_plan(word: str) -> int | NamedDocument:
    return int(word) if word.isascii() and word.isdecimal() else read_document_file(FILE.convert(word, None, None))


@click.command()
@target_argument("ENVIRONMENT/COMPONENT[/PART]", Targets((CLUSTER, POD, HOST), parts=True))
@click.argument("name", metavar="ACTION", type=Choice(COMPONENT_ACTIONS))
@click.option("--plan", "only_plan", is_flag=True, help="Show the steps and the losses; change nothing.")
@accept_loss_option
@run_options
def action(target: str, name: str, *, only_plan: bool, accepted: tuple[str, ...], as_json: bool) -> None:
    """Run ACTION on a component, for example `action lab/alpha scale-workers-up`.

    PART is an application of a Docker host, or a pool or machine of a cluster: `action lab/alpha/kube-3 remove-node`.
    """
    environment, component = split_target(target)
    if only_plan:
        planned = run(lambda backend: backend.plans.action(environment, component, name))
        print_plan(environment, planned, as_json=as_json)
        stop_if_refused(planned)
        return
    run_foreground(
        lambda backend, out: with_consent(accepted, partial(backend.foreground.act, environment, component, name, out)),
        as_json=as_json,
    )


@click.command()
@environment_argument
@click.option("-y", "--yes", is_flag=True, help="Do not ask for the name.")
@run_options
def destroy(environment: str, yes: bool, as_json: bool) -> None:
    """Remove ENVIRONMENT with all its machines."""
    if not yes:
        _require_name(environment, "destroy")
    run_foreground(lambda backend, out: backend.foreground.destroy(environment, out), as_json=as_json)


def _require_name(environment: str, action: str) -> None:
    losses = run(lambda backend: backend.runs.removal(environment, action))
    question = f"Type the environment's name to {action} it ({environment})"
    require_name(environment, question, losses, "nothing was removed")


@click.command()
@environment_argument
@click.option("-y", "--yes", is_flag=True, help="Do not ask for the name on a terminal.")
@json_option
def abandon(environment: str, yes: bool, as_json: bool) -> None:
    """Forget ENVIRONMENT: move its record and keys to the trash, and leave its machines running."""
    if at_terminal() and not yes:
        _require_name(environment, "abandon")
    print_result(run(lambda backend: backend.runs.abandon(environment)), as_json=as_json, environment=environment)
