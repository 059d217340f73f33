"""Restarts the pods whose addresses a restored Calico does not know.

A pod gets a new address with each sandbox, for example after a reboot. Calico routes only the addresses of its workload
endpoints, and considers the others free. An endpoint names its sandbox (cni-plugin/pkg/k8s/k8s.go, `CmdAddK8s`).
"""

from __future__ import annotations

import asyncio
import json

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.layout import Node
from core.cluster.templates import TEMPLATES
from core.engine.step import Report
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble
from core.support.spelling import counted

_ENDPOINTS = "/calico/resources/v3/projectcalico.org/workloadendpoints/"
_SCRIPT = TEMPLATES.joinpath("sandboxes.sh").read_text(encoding="utf-8")


async def end_unknown_sandboxes(context: ClusterContext, member: Connection, report: Report) -> None:
    """End the sandboxes without an endpoint in the restored etcd `member`; the kubelets must be stopped."""
    nodes = [node for node in context.blueprint.layout.nodes if context.exists(node)]
    known = await _known_sandboxes(member)
    await asyncio.gather(*(_end_on(context, node, known.get(node.name, []), report) for node in nodes))


async def _known_sandboxes(member: Connection) -> dict[str, list[str]]:
    """The ids of the sandboxes that have an endpoint, by node."""
    output = await etcdctl(member, f"get --prefix {_ENDPOINTS} --print-value-only", seconds=60)
    known: dict[str, list[str]] = {}
    for spec in (json.loads(line)["spec"] for line in output.splitlines() if line.strip()):
        known.setdefault(spec["node"], []).append(spec.get("containerID", ""))
    return known


async def _end_on(context: ClusterContext, node: Node, known: list[str], report: Report) -> None:
    """End the sandboxes on a node that are not among the `known` ones.

    A failure is only a warning: one broken node must not keep the control planes stopped.
    """
    try:
        completed = await (await context.connect(node)).run(_SCRIPT, stdin="\n".join(known), timeout=120)
    except Trouble as trouble:
        report(f"pods on {node.name} may have no network until it is rebooted: {trouble.what}", "warning")
        return
    if ended := completed.stdout.split():
        report(f"{node.name}: stopping {counted(len(ended), 'pod')} whose address is newer than the snapshot")
