"""The command line: all commands, in the sections of `--help`. Exit codes are in `core.cli.running`."""

from __future__ import annotations

import click

from core.cli.command_group import Commands
from core.cli.command_table import CommandTable

_SECTIONS = {
    "Get started": {
        "init": "environments.init:init",
        "compose": "environments.compose:compose",
        "demo": "environments.demo:demo",
        "k9s": "k9s.command:k9s",
        "completion": "tools.support:completion",
        "schema": "tools.support:schema",
        "help": "tools.support:help_",
    },
    "Declare and deploy": {
        "up": "environments.applying:up",
        "apply": "environments.applying:apply",
        "drafts": "environments.drafts:drafts",
        "catalogue": "environments.catalogue:catalogue",
        "plan": "environments.lifecycle:plan",
        "deploy": "environments.lifecycle:deploy",
        "action": "environments.lifecycle:action",
        "read-only": "environments.journal:read_only",
        "destroy": "environments.lifecycle:destroy",
        "abandon": "environments.lifecycle:abandon",
    },
    "Show environments": {
        "environments": "environments.listing:environments",
        "status": "environments.status:status",
        "history": "environments.history:history",
        "journal": "environments.journal:journal",
    },
    "Work with applications": {
        "endpoints": "environments.status:endpoints",
        "logs": "environments.logs:logs",
        "stats": "environments.status:stats",
        "rollback": "environments.rollback:rollback",
        "run": "environments.jobs:run",
        "job-runs": "environments.jobs:job_runs",
    },
    "Work with clusters": {
        "kubectl": "clusters.kubectl:kubectl",
        "exec": "clusters.kubectl:exec_",
        "kubeconfig": "clusters.kubectl:kubeconfig",
        "why": "clusters.why:why",
        "changes": "clusters.changes:changes",
        "compare": "clusters.compare:compare",
        "incident": "clusters.incident:incident",
    },
    "Maintain, back up and move": {
        "maintain": "backups.maintain:maintain",
        "rotate": "backups.rotate:rotate",
        "versions": "environments.versions:versions",
        "backup": "backups.backup:backup",
        "backups": "backups.listing:backups",
        "restore": "backups.restore:restore",
        "recover": "backups.restore:recover",
        "export": "backups.transfer:export_",
        "import": "backups.transfer:import_",
        "trash": "backups.trash:trash",
    },
    "Work in a team": {
        "server": "team.server:server",
        "login": "team.logins:login",
        "logout": "team.logins:logout",
        "tokens": "team.tokens:tokens",
        "move": "team.environments:move",
        "send": "team.environments:send",
        "plans": "team.plans:plans",
        "approve": "team.plans:approve",
        "tasks": "team.plans:tasks",
    },
    "Prepare machines and clouds": {
        "bundle": "tools.bundle:bundle",
        "image": "tools.openstack:image",
        "orphans": "tools.openstack:orphans_",
        "simulator": "tools.simulator:simulator",
    },
}
"""Where each command is defined; only the one that runs is imported."""

_LOOKING = "`gondolier pods` opens a table in the console, and `gondolier kubectl ENVIRONMENT/CLUSTER …` runs kubectl"
_HINTS = {
    **dict.fromkeys(("get", "describe", "top"), _LOOKING),
    **dict.fromkeys(("list", "ls", "ps"), "`gondolier environments` lists the environments"),
    **dict.fromkeys(("create", "install"), "`gondolier init` writes a document, and `gondolier up FILE` deploys it"),
    **dict.fromkeys(("delete", "down", "rm"), "`gondolier destroy ENVIRONMENT` removes one with its machines"),
    "diff": "`gondolier plan ENVIRONMENT` shows what a deployment would change",
    "version": "`gondolier --version` shows this program's, `gondolier versions` those of Kubernetes",
}
"""Answers to the commands of other programs."""

_TABLES = """\b
The console also opens on a table of any cluster in your kubeconfig:
  gondolier pods                        of the current context
  gondolier @prod/payments deployments  of another context and a namespace
  gondolier --context prod -n payments  as in kubectl; also --kubeconfig, -A
"""


@click.group(
    cls=Commands,
    commands=CommandTable({name: f"core.cli.{place}" for part in _SECTIONS.values() for name, place in part.items()}),
    sections=_SECTIONS,
    hints=_HINTS,
    context_settings={"help_option_names": ["-h", "--help"]},
    epilog=_TABLES,
)
@click.version_option(package_name="gondolier", prog_name="gondolier")
def main() -> None:
    """Create Kubernetes clusters, publish applications on them, and keep operating them.

    Without a command, the console opens, with the pods of your current kubectl context.
    """
