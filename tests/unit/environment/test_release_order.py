"""What manifests, releases and pods wait for, by their order in the document."""

from __future__ import annotations

import asyncio
import json

import pytest

from core.environment.context import EnvironmentContext
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import ordered
from core.environment.plan.graph import declared_steps
from core.model.document import parse
from core.store.store import Store
from tests.releases import Part, manifest, release

RAW, LATE = manifest("raw"), manifest("late")
FIRST, SECOND = (release(name, chart="oci://example.org/shop", version="1.0.0") for name in ("first", "second"))


def pod(name: str, **env: Part) -> Part:
    application = {"name": "site", "image": "nginx:1", "ports": [{"port": 80}], "env": env}
    return {"kind": "KubernetesPod", "name": name, "applications": [application]}


def awaited(store: Store, components: list[Part], *, required: bool = False) -> dict[str, set[str]]:
    """For each step, all steps that must end before it, or those that must succeed."""
    document = {"environment": "lab", "provider": {"kind": "kubeconfig", "context": "dev"}, "components": components}
    context = EnvironmentContext(store, parse(json.dumps(document)))
    steps = asyncio.run(declared_steps(context))
    earlier: dict[str, set[str]] = {}
    for step in ordered(context, steps, DEPLOYMENT_RULES).steps:
        direct = step.requires if required else step.dependencies
        earlier[step.id] = set(direct).union(*(earlier[step_id] for step_id in direct))
    return earlier


def test_each_component_waits_for_those_before_it(store: Store) -> None:
    earlier = awaited(store, [RAW, pod("db"), FIRST, pod("api"), SECOND, LATE, pod("web")])
    order = ["raw/manifests", "db/services", "db/ready", "first/release", "first/ready", "api/services", "api/ready"]
    order += ["second/release", "second/ready", "late/manifests", "web/services"]
    for position, step_id in enumerate(order):
        assert earlier[step_id] & {*order} == {*order[:position]}, step_id


@pytest.mark.parametrize("components", [[pod("web"), LATE], [FIRST, pod("web"), LATE], [pod("web"), LATE, FIRST]])
def test_a_pod_waits_for_a_later_manifest_unless_a_release_is_between_them(
    store: Store, components: list[Part]
) -> None:
    assert "late/manifests" in awaited(store, components, required=True)["lab/pods/removed"]


def test_later_components_need_the_release_but_not_its_readiness(store: Store) -> None:
    required = awaited(store, [FIRST, LATE, pod("web")], required=True)
    for step_id in ("late/manifests", "web/services"):
        assert required[step_id] & {"first/release", "first/ready"} == {"first/release"}


def test_a_release_without_wait_has_no_step_for_it(store: Store) -> None:
    assert "first/ready" not in awaited(store, [FIRST | {"wait": False}, pod("web")])


def test_a_connection_to_a_later_pod_takes_that_pod_before_the_release(store: Store) -> None:
    connection = {"kind": "connection", "component": "db", "application": "site", "port": 80}
    assert "db/endpoints" in awaited(store, [pod("web", DB=connection), FIRST, pod("db")])["first/release"]
