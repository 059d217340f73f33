"""Declares, plans and deploys raw objects on the fake cluster."""

from __future__ import annotations

from typing import Any

from core.engine.step import Change
from core.model.schema.declaration import Declaration
from core.workloads.manifests.steps import manifest_steps
from tests.ordering import in_order
from tests.unit.workloads.world import World

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

Object = dict[str, Any]


def config_map(name: str, text: str = "a", **metadata: Any) -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name} | metadata, "data": {"text": text}}


def declare(*manifests: Object, name: str = "base", others: list[Object] | None = None) -> Declaration:
    components: list[Object] = [{"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}, *(others or [])]
    if manifests:
        components.append(
            {"kind": "KubernetesManifest", "name": name, "cluster": "alpha", "manifests": list(manifests)}
        )
    return Declaration.model_validate({"environment": "lab", "provider": {"kind": "nspawn"}, "components": components})


async def plan(world: World, declaration: Declaration) -> list[Change]:
    steps = in_order(manifest_steps(world.site(declaration)), declaration).steps
    return [change for step in steps for change in await step.probe()]


async def deploy(world: World, declaration: Declaration) -> None:
    for step in in_order(manifest_steps(world.site(declaration)), declaration).steps:
        if changes := await step.probe():
            await step.apply(changes, world.report)
            assert not await step.probe(), f"{step.id} does not hold after it was applied"
