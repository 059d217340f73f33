"""Actions on components that ask for a value or show something: upgrades, counts, passwords and containers.

Those that need only a confirmation are in `tui.actions.declared`.
"""

from __future__ import annotations

from collections.abc import Mapping

from core.actions.declared import SCALING_OF
from tui.actions.components.applications import container_shell, describe, passwords, stats
from tui.actions.components.clusters import set_control_planes, upgrade
from tui.actions.components.counts import set_count
from tui.actions.components.data import restore_data
from tui.actions.components.jobs import jobs, run_command, run_job
from tui.actions.components.shipping import ship
from tui.actions.environments import Action

COMPONENT_FLOWS: Mapping[str, Action] = {
    "upgrade": upgrade,
    "set-control-planes": set_control_planes,
    **dict.fromkeys(SCALING_OF, set_count),
    "ship": ship,
    "passwords": passwords,
    "jobs": jobs,
    "run-job": run_job,
    "run": run_command,
    "restore-data": restore_data,
    "stats": stats,
    "describe-containers": describe,
    "container-shell": container_shell,
}
"""The functions of these actions, by id."""
