"""The commands; each asks the backend and prints the answer. Exit codes are in `core.cli.running`."""

from __future__ import annotations

import sys
from contextlib import aclosing
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from core.actions import COMPONENT_ACTIONS
from core.api.home.losses import Consent
from core.api.home.printer import Printer
from core.cli.backups.backup import backup
from core.cli.backups.listing import backups
from core.cli.backups.maintain import maintain
from core.cli.backups.restore import recover, restore
from core.cli.backups.rotate import rotate
from core.cli.backups.transfer import export_, import_
from core.cli.backups.trash import trash
from core.cli.clusters.changes import changes
from core.cli.clusters.compare import compare
from core.cli.clusters.incident import incident
from core.cli.clusters.kubectl import exec_, kubectl
from core.cli.clusters.why import why
from core.cli.command_group import Commands
from core.cli.consent import accept_loss_option, need_consent_option
from core.cli.environments.catalogue import catalogue
from core.cli.environments.demo import demo
from core.cli.environments.drafts import drafts, tell_drafts
from core.cli.environments.journal import journal, read_only
from core.cli.environments.status_lines import history_lines, status_lines, usage_lines
from core.cli.environments.take_over import deploy_asking, take_over_option
from core.cli.environments.versions import versions
from core.cli.output import columns, print_data, printer, say
from core.cli.prompts import at_terminal
from core.cli.running import (
    FAILED,
    WRONG_DOCUMENT,
    json_option,
    place_of,
    print_json,
    require_name,
    run,
    run_here,
    stop,
)
from core.cli.tools.bundle import bundle
from core.cli.tools.k9s import k9s
from core.cli.tools.openstack import image, orphans_
from core.cli.tools.simulator import simulator

if TYPE_CHECKING:
    from core.api.home.foreground import Outcome
    from core.backend import Backend


_TABLES = """\b
The console also opens on a table of any cluster in your kubeconfig:
  gondolier pods                             of the current context
  gondolier @prod/payments deployments       of another context and a namespace
  gondolier --context prod -n payments       with the options of kubectl, also --kubeconfig and -A
"""


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]}, epilog=_TABLES)
@click.version_option(package_name="gondolier", prog_name="gondolier")
def main() -> None:
    """Create Kubernetes clusters, publish applications on them, and keep operating them.

    Without a command, the console opens, with the pods of your current kubectl context.
    """


def _text(file: Path) -> str:
    from core.api.local.documents import document_text
    from core.model.parsing.encoding import EncodingError
    from core.support.errors import Refusal

    try:
        if str(file) == "-":
            return document_text(sys.stdin.buffer)
        with file.open("rb") as opened:
            return document_text(opened)
    except (EncodingError, Refusal) as error:
        stop(WRONG_DOCUMENT, f"{file}: {error}")
    except OSError as error:
        stop(FAILED, f"failed: {file}: {error.strerror}")


main.add_command(backup)
main.add_command(backups)
main.add_command(bundle)
main.add_command(restore)
main.add_command(recover)
main.add_command(changes)
main.add_command(compare)
main.add_command(demo)
main.add_command(export_)
main.add_command(import_)
main.add_command(drafts)
main.add_command(exec_)
main.add_command(image)
main.add_command(incident)
main.add_command(journal)
main.add_command(k9s)
main.add_command(kubectl)
main.add_command(maintain)
main.add_command(orphans_)
main.add_command(read_only)
main.add_command(rotate)
main.add_command(simulator)
main.add_command(trash)
main.add_command(catalogue)
main.add_command(versions)
main.add_command(why)


@main.command()
@click.argument("file", type=click.Path(exists=True, dir_okay=False, allow_dash=True, path_type=Path))
def apply(file: Path) -> None:
    """Check the document FILE ("-" for standard input) and save it as the draft of its environment."""
    text = _text(file)

    async def work(backend: Backend) -> str:
        return await backend.documents.apply(text, str(file))

    say(run(work))


@main.command()
@click.argument("environment")
@take_over_option
@json_option
def plan(environment: str, taken: tuple[str, ...], as_json: bool) -> None:
    """Show the steps that a deployment would take, with their diffs; change nothing."""

    async def work(backend: Backend) -> list[dict[str, Any]]:
        await tell_drafts(backend, environment)
        return await backend.runs.planned(environment, taken)

    _print_plan(run(work), as_json=as_json)


def _print_plan(steps: list[dict[str, Any]], *, as_json: bool) -> None:
    from core.backend.runs.plan_steps import step_lines

    if as_json:
        print_json(steps)
        return
    for line in step_lines(steps) or ["no changes: everything matches the document"]:
        say(line)


@main.command()
@click.argument("environment")
@take_over_option
@accept_loss_option
@need_consent_option
@json_option
def deploy(
    environment: str, taken: tuple[str, ...], accepted: tuple[str, ...], need_consent: bool, as_json: bool
) -> None:
    """Deploy ENVIRONMENT as its document says; exits with 0 only when every condition holds."""

    async def work(backend: Backend, out: Printer) -> Outcome:
        await tell_drafts(backend, environment)
        return await deploy_asking(backend, environment, taken, out, Consent(frozenset(accepted), need_consent))

    run_here(work, printer(as_json=as_json))


@main.command()
@click.argument("environment", required=True)
@json_option
def status(environment: str, as_json: bool) -> None:
    """Show the current status of ENVIRONMENT."""
    found = run(lambda backend: backend.environments.status(environment))
    if as_json:
        print_json(asdict(found))
        return
    for line in status_lines(found):
        say(line)


@main.command()
@click.argument("environment")
@json_option
def endpoints(environment: str, as_json: bool) -> None:
    """List the addresses of ENVIRONMENT's applications."""
    found = [asdict(endpoint) for endpoint in run(lambda backend: backend.environments.endpoints(environment))]
    if as_json:
        print_json(found)
        return
    head = ["component", "application", "address", "port", "scope", "port_scope", "container_port", "protocol"]
    for line in columns([head, *([str(row[name]) for name in head] for row in found)]):
        say(line)


@main.command()
@click.argument("target", metavar="ENVIRONMENT/COMPONENT[/PART]")
@click.argument("name", metavar="ACTION", type=click.Choice(COMPONENT_ACTIONS))
@click.option("--plan", "only_plan", is_flag=True, help="Show the steps and the losses; change nothing.")
@accept_loss_option
@need_consent_option
@json_option
def action(
    target: str, name: str, *, only_plan: bool, accepted: tuple[str, ...], need_consent: bool, as_json: bool
) -> None:
    """Run ACTION on a component, for example `action lab/alpha scale-workers-up`.

    PART is an application of a Docker host, or a pool or machine of a cluster: `action lab/alpha/kube-3 remove-node`.
    """
    environment, component = place_of(target)
    if only_plan:
        _print_plan(run(lambda backend: backend.runs.planned_action(environment, component, name)), as_json=as_json)
        return
    consent, lines = Consent(frozenset(accepted), need_consent), printer(as_json=as_json)
    run_here(lambda backend, out: backend.foreground.act(environment, component, name, out, consent), lines)


@main.command()
@click.argument("environment")
@click.argument("number", type=int, required=False)
@json_option
def history(environment: str, number: int | None, as_json: bool) -> None:
    """List the deployments of ENVIRONMENT, or show the document and report of deployment NUMBER."""
    found = run(lambda backend: backend.runs.history(environment, number))
    if as_json:
        print_json(found)
        return
    if isinstance(found, dict):
        print_data(f"{found['document'].rstrip()}\n\n")
    for line in history_lines(found):
        say(line)


@main.command()
@click.argument("target", metavar="ENVIRONMENT/CLUSTER")
def kubeconfig(target: str) -> None:
    """Print an administrator's kubeconfig of a cluster; it holds a private key."""
    environment, cluster = place_of(target)

    async def work(backend: Backend) -> str:
        return await backend.clusters.kubeconfig(environment, cluster)

    print_data(run(work))


@main.command()
@click.argument("target", metavar="ENVIRONMENT/COMPONENT[/APPLICATION]")
@click.option("-f", "--follow", is_flag=True, help="Follow new lines until Ctrl-C.")
def logs(target: str, follow: bool) -> None:
    """Print the log lines of a pod's replicas or of a Docker host's containers, oldest first."""
    environment, place = place_of(target)

    async def work(backend: Backend) -> None:
        async with aclosing(backend.applications.logs(environment, place, follow)) as lines:
            async for line in lines:
                print_data(f"{line}\n")

    run(work)


@main.command()
@click.argument("target", metavar="ENVIRONMENT/HOST[/APPLICATION]")
@json_option
def stats(target: str, as_json: bool) -> None:
    """Show the resource usage of a Docker host's containers."""
    environment, place = place_of(target)
    found = run(lambda backend: backend.applications.usage(environment, place))
    if as_json:
        print_json([asdict(usage) for usage in found])
        return
    for line in usage_lines(found):
        say(line)


@main.command()
@click.argument("environment")
@click.option("--yes", is_flag=True, help="Do not ask for the name.")
@json_option
def destroy(environment: str, yes: bool, as_json: bool) -> None:
    """Remove ENVIRONMENT with all its machines."""
    if not yes:
        _require_name(environment, "destroy")
    run_here(lambda backend, out: backend.foreground.destroy(environment, out), printer(as_json=as_json))


def _require_name(environment: str, action: str) -> None:
    losses = run(lambda backend: backend.runs.removal(environment, action))
    question = f"Type the environment's name to {action} it ({environment})"
    require_name(environment, question, losses, "nothing was removed")


@main.command()
@click.argument("environment")
@click.option("--yes", is_flag=True, help="Do not ask for the name on a terminal.")
def abandon(environment: str, yes: bool) -> None:
    """Forget ENVIRONMENT: move its record and keys to the trash, and leave its machines running."""
    if at_terminal() and not yes:
        _require_name(environment, "abandon")
    say(run(lambda backend: backend.runs.abandon(environment)))


@main.command()
@json_option
def environments(as_json: bool) -> None:
    """List the environments."""
    found = run(lambda backend: backend.environments.list())
    if as_json:
        print_json([asdict(entry) for entry in found])
        return
    rows = [["environment", "status", "provider"], *([e.environment, e.status, e.provider] for e in found)]
    for line in columns(rows):
        say(line)
