"""The data in a cluster's host paths. Each node has its own, which never moves, and is lost with its machine."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.machines.host_paths import HostPath, inspect_paths
from core.model.host_data import data_paths, writable_host_paths
from core.support.errors import Trouble, Unknown

_API_TIMEOUT = 5.0
_SUBJECT = "data of host path "


async def host_data_paths(context: ClusterContext) -> list[str]:
    """The host paths that are data: those of the document, and those of its releases while the API answers."""
    return data_paths([*context.host_paths, *await _of_releases(context)])


async def _of_releases(context: ClusterContext) -> list[str]:
    if not (context.release_namespaces and context.api_exists):
        return []
    try:
        async with asyncio.timeout(_API_TIMEOUT):
            api = await context.api()
            pods = await asyncio.gather(*(api.list(paths.pods(name), dict) for name in context.release_namespaces))
    except (Trouble, OSError, Unknown):
        # Whoever asks also needs the API for the claims, and reports its absence.
        return []
    return [path for listed in pods for pod in listed for path in writable_host_paths(pod["spec"])]


async def inspect_node(context: ClusterContext, node: Node, directories: Sequence[str]) -> list[HostPath] | None:
    """What a node has at these paths; None if its machine is gone or does not answer."""
    if not directories:
        return []
    if not (context.exists(node) and context.is_reachable(node)) or context.is_silent(node.name):
        return None
    try:
        return await inspect_paths(await context.connect(node), directories)
    except (Trouble, OSError):
        return None


def may_run_applications(context: ClusterContext, node: Node) -> bool:
    """A control plane that leaves has no extra roles any more, so the ones that stay tell."""
    staying = context.blueprint.layout.control_planes if node.is_control_plane else ()
    return node.runs_pods or any(other.runs_pods for other in staying)


def host_path_loss(component: str, machine: str, path: str, text: str) -> Loss:
    """The loss of a host path's data; `text` follows its name."""
    return Loss("volume", f"{component}/{machine}:{path}", f"host path {path} {text}")


async def losses_with(context: ClusterContext, nodes: Collection[Node], *, are_new: bool = False) -> list[Loss]:
    """The host paths that are lost with these nodes' machines, or were with the former ones if these `are_new`.

    Pods come and go, so any machine that could have run one may have data, unless its disk shows otherwise.
    """
    directories, losses = await host_data_paths(context) if nodes else [], list[Loss]()
    for node in nodes:
        inspected = None if are_new else await inspect_node(context, node, directories)
        if inspected is not None:
            text = f"loses its data on {node.name}: host paths are not moved"
            lost = [each.path for each in inspected if each.dies_with_machine]
        else:
            text = f"loses whatever it had on {node.name}, which {'is gone' if are_new else 'does not answer'}"
            lost = directories if may_run_applications(context, node) else []
        losses += [host_path_loss(context.name, node.name, path, text) for path in lost]
    return losses


def announcing(step: Step, find_losses: Callable[[], Awaitable[Sequence[Loss]]]) -> Step:
    """The step with further losses, which it has to announce once in a run, and for which it changes nothing."""
    announced: set[str] = set()

    async def pending() -> list[Loss]:
        return [loss for loss in await find_losses() if loss.name not in announced]

    async def probe() -> Sequence[Change]:
        return [*await step.probe(), *(Change("delete", _SUBJECT + loss.name) for loss in await pending())]

    async def losses() -> Sequence[Loss]:
        further = await pending()
        # A step is asked for its losses only while it has changes.
        own = await step.losses() if step.losses and (not further or await step.probe()) else ()
        return [*own, *further]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if own := [change for change in changes if not change.subject.startswith(_SUBJECT)]:
            await step.apply(own, report)
        announced.update(change.subject.removeprefix(_SUBJECT) for change in changes)

    return replace(step, probe=probe, losses=losses, apply=apply)
