"""Settings in Calico's datastore: its controllers must not listen on any port of their machine."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.system_objects import differing_paths
from core.cluster.networks.calico_node import calicoctl, calicoctl_state
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.model.phases import Phase
from core.support.errors import Transient, Unknown
from core.support.programs import Completed

CONTROLLERS: dict[str, Any] = {
    "apiVersion": "projectcalico.org/v3",
    "kind": "KubeControllersConfiguration",
    "metadata": {"name": "default"},
    "spec": {
        "controllers": {
            "node": {
                "hostEndpoint": {"autoCreate": "Disabled"},
                "reconcilerPeriod": "5m0s",
                "syncLabels": "Enabled",
            },
            "policy": {"reconcilerPeriod": "5m0s"},
            "workloadEndpoint": {"reconcilerPeriod": "5m0s"},
            "serviceAccount": {"reconcilerPeriod": "5m0s"},
            "namespace": {"reconcilerPeriod": "5m0s"},
        },
        # etcd compacts automatically; a second compactor would only need more permissions.
        "etcdV3CompactionPeriod": "0s",
        "healthChecks": "Enabled",
        "prometheusMetricsPort": 0,
    },
}
"""Source of names: docs.tigera.io, "Kubernetes controllers configuration"."""

_NO_PROGRAM = 127
"""A shell's status for a missing program (sh(1p), "Exit status for commands")."""

_SUBJECT = "KubeControllersConfiguration default"


async def run_calicoctl(
    context: ClusterContext, arguments: str, stdin: str | None = None, *, check: bool = False
) -> Completed:
    """Run calicoctl on any control plane that has it; commands may be repeated on another one."""

    async def run(connection: Connection) -> Completed:
        completed = await connection.run(f"{calicoctl(context.blueprint)} {arguments}", stdin=stdin, check=False)
        if completed.status == _NO_PROGRAM or (check and completed.status):
            raise Transient(f"calicoctl {arguments}: {last_lines(completed.stderr, 1)}", where=connection.name)
        return completed

    return await context.ask_control_plane(run)


def settings_step(context: ClusterContext, *, first: bool) -> Step:
    """The step that writes the configuration of Calico's controllers; with `first`, it also installs calicoctl."""

    async def lacks_calicoctl() -> bool:
        try:
            state = calicoctl_state(context.blueprint, context.first_control_plane)
        except Unknown:
            return True
        return bool(
            diff(state, await gather(await context.connect(context.first_control_plane), state), context.artifacts)
        )

    async def probe() -> Sequence[Change]:
        if not context.api_exists or (first and await lacks_calicoctl()):
            return single_change("create", _SUBJECT)
        completed = await run_calicoctl(context, "get kubecontrollersconfiguration default -o json")
        if completed.status:
            return single_change("create", _SUBJECT)
        differing = differing_paths(CONTROLLERS["spec"], json.loads(completed.stdout)["spec"])
        return single_change("update", _SUBJECT, ", ".join(differing)) if differing else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if first:
            connection, state = (
                await context.connect(context.first_control_plane),
                calicoctl_state(context.blueprint, context.first_control_plane),
            )
            await apply_state(connection, state, await gather(connection, state), context.artifacts, report)
        await run_calicoctl(context, "apply -f -", json.dumps(CONTROLLERS), check=True)
        report("configured Calico's controllers")

    return context.step(Phase.CALICO_SETTINGS, "Calico's settings", probe, apply)
