"""Raw objects in a cluster: custom kinds, namespaces, changes, and complete removal."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.model.document import parse
from core.store.store import Store
from tests.outliving import DEFINITION
from tests.simulator.lab import Lab, is_ready

Object = dict[str, Any]

CLUSTER: Object = {
    "kind": "KubernetesCluster",
    "name": "alpha",
    "version": "1.36",
    "workers": {"count": 1, "max": 2},
    "gateways": {"count": 1, "max": 1},
}
NAMESPACE: Object = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}


def boat(seats: int) -> Object:
    metadata = {"name": "gondola", "namespace": "team"}
    return {"apiVersion": "example.org/v1", "kind": "Boat", "metadata": metadata, "spec": {"seats": seats}}


def text(*manifests: Object) -> str:
    """Environment lab with these raw objects."""
    component = {"kind": "KubernetesManifest", "name": "base", "cluster": "alpha", "manifests": list(manifests)}
    components = [CLUSTER, *([component] if manifests else [])]
    return yaml.safe_dump({"environment": "lab", "provider": {"kind": "simulated"}, "components": components})


# A cluster that was deployed together with the objects.
DOCUMENT = text(boat(6), DEFINITION, NAMESPACE)


async def read(home: Path, path: str) -> Object | None:
    """An object of the cluster."""
    with Store(home) as store:
        context = EnvironmentContext(store, parse(DOCUMENT))
        try:
            await context.observe()
            return await (await context.clusters["alpha"].api()).get(path)
        finally:
            await context.close()


GONDOLA = paths.item("example.org/v1", "boats", "team", "gondola")


async def test_objects_exist_and_a_new_plan_has_no_steps(home: Path, lab: Lab) -> None:
    component = await lab.component("base")
    assert is_ready(component)
    assert component.conditions[0].message == "3 of 3 objects are as declared"
    gondola = await read(home, GONDOLA)
    assert gondola is not None
    assert gondola["spec"] == {"seats": 6}
    assert await lab.plan() == []


async def test_a_change_is_planned_with_its_difference_and_applied(home: Path, lab: Lab) -> None:
    await lab.backend.documents.apply(text(boat(7), DEFINITION, NAMESPACE), "lab.yaml")
    (step,) = await lab.plan()
    (change,) = step["changes"]
    assert (change["action"], change["subject"]) == ("update", "Boat team/gondola")
    assert {"-  seats: 6", "+  seats: 7"} <= set(change["diff"])
    assert (await lab.deploy()).good
    assert ((await read(home, GONDOLA)) or {})["spec"] == {"seats": 7}
    assert await lab.plan() == []


async def test_an_invalid_object_prevents_all_changes(home: Path, lab: Lab) -> None:
    wrong = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "site"}, "spec": {"ports": "many"}}
    outcome = await lab.deploy(text(boat(8), DEFINITION, NAMESPACE, wrong))
    assert not outcome.good
    assert "site" in outcome.message
    assert ((await read(home, GONDOLA)) or {})["spec"] == {"seats": 7}


async def test_objects_are_deleted_with_their_component(home: Path, lab: Lab) -> None:
    outcome = await lab.deploy(text())
    assert outcome.good, outcome.message
    assert await read(home, GONDOLA) is None
    assert await read(home, "/api/v1/namespaces/team") is None
    assert await read(home, "/api/v1/namespaces/default/configmaps/gondolier.manifest.base") is None
    assert await lab.plan() == []
