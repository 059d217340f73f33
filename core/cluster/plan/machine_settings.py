"""The step that gives a node the settings of all its roles."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.engine.step import Step
from core.model.machine_settings import MachineSettings
from core.model.schema.role import EXTRA_ROLES, Role
from core.providers.settings_step import settings_steps


def node_settings_steps(context: ClusterContext, node: Node, former_roles: Sequence[Role] = ()) -> list[Step]:
    """The step for the settings of a node's roles, and of its `former_roles`, if it has any.

    A node that is no longer declared gets no step, and keeps its settings.
    """
    blueprint, quirks = context.blueprint, context.blueprint.quirks.get(node.name)
    if node.name in blueprint.layout.undeclared:
        return []
    roles = [role for role in EXTRA_ROLES if role in (*node.extra_roles, *former_roles)]
    groups = [blueprint.cluster.group(node.role, node.pool), *map(blueprint.cluster.group, roles)]
    return settings_steps(context, node, MachineSettings.of(*groups), quirks.settings_record if quirks else None)
