"""A renamed application's container counts as its previous version, and so keeps its ports, address and safeguards."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.model.schema.container import claim_title, host_path_title
from core.workloads.docker import labels
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, Engine
from core.workloads.versions.renames import own_data, predecessors


async def own_containers(context: DockerHostContext, engine: Engine) -> list[Container]:
    """The host's containers, also those that stand aside; a renamed application's has the new name as its label."""
    containers = await engine.containers(context.owner, aside=True)
    successors = {old: new for new, old in _renames(context, containers).items()}
    return [
        replace(each, labels={**each.labels, labels.APPLICATION: successors[each.name]})
        if each.name in successors
        else each
        for each in containers
    ]


def former_name(container: Container) -> str:
    """The name that a container's application had before its rename, or ""."""
    name = container.name.removesuffix(container.aside)
    return "" if name == container.labels.get(labels.APPLICATION, name) else name


def _renames(context: DockerHostContext, containers: Sequence[Container]) -> dict[str, str]:
    """The name of the container that each application succeeds; once it has one of its own, the other stands aside."""
    declared = {application.name: own_data([application]) for application in context.host.applications}
    present = {(each.labels.get(labels.APPLICATION), each.aside) for each in containers}
    arriving = {name: data for name, data in declared.items() if (name, labels.PREVIOUS) not in present}
    leaving = {
        each.name: _written_by(each)
        for each in containers
        if each.labels.get(labels.APPLICATION) not in declared and each.aside != labels.CANDIDATE
    }
    return {
        new: old
        for new, old in predecessors(arriving, leaving).items()
        if (new, "") not in present or old.endswith(labels.PREVIOUS)
    }


def _written_by(container: Container) -> set[str]:
    paths = (path for path, is_writable in container.host_paths if is_writable)
    return {*map(claim_title, container.volumes), *map(host_path_title, paths)}
