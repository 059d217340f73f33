"""The command line: all commands, in the sections of `--help`. Exit codes are in `core.cli.running`."""

from __future__ import annotations

import click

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
from core.cli.clusters.kubectl import exec_, kubeconfig, kubectl
from core.cli.clusters.why import why
from core.cli.command_group import Commands
from core.cli.environments.applying import apply, up
from core.cli.environments.catalogue import catalogue
from core.cli.environments.demo import demo
from core.cli.environments.drafts import drafts
from core.cli.environments.history import history
from core.cli.environments.journal import journal, read_only
from core.cli.environments.lifecycle import abandon, action, deploy, destroy, plan
from core.cli.environments.status import endpoints, environments, logs, stats, status
from core.cli.environments.versions import versions
from core.cli.k9s.command import k9s
from core.cli.tools.bundle import bundle
from core.cli.tools.openstack import image, orphans_
from core.cli.tools.simulator import simulator

_SECTIONS = {
    "Get started": [demo, k9s],
    "Declare and deploy": [up, apply, drafts, catalogue, plan, deploy, action, read_only, destroy, abandon],
    "Show environments": [environments, status, endpoints, logs, stats, history, journal],
    "Work with clusters": [kubectl, exec_, kubeconfig, why, changes, compare, incident],
    "Maintain, back up and move": [
        maintain,
        rotate,
        versions,
        backup,
        backups,
        restore,
        recover,
        export_,
        import_,
        trash,
    ],
    "Prepare machines and clouds": [bundle, image, orphans_, simulator],
}

_TABLES = """\b
The console also opens on a table of any cluster in your kubeconfig:
  gondolier pods                        of the current context
  gondolier @prod/payments deployments  of another context and a namespace
  gondolier --context prod -n payments  as in kubectl; also --kubeconfig, -A
"""


@click.group(
    cls=Commands,
    commands=[command for commands in _SECTIONS.values() for command in commands],
    sections={heading: [str(command.name) for command in commands] for heading, commands in _SECTIONS.items()},
    context_settings={"help_option_names": ["-h", "--help"]},
    epilog=_TABLES,
)
@click.version_option(package_name="gondolier", prog_name="gondolier")
def main() -> None:
    """Create Kubernetes clusters, publish applications on them, and keep operating them.

    Without a command, the console opens, with the pods of your current kubectl context.
    """
