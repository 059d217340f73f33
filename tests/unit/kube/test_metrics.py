"""Metrics: quantities, histories, and clusters that have none."""

from __future__ import annotations

from contextlib import aclosing

import pytest

from core.agent.common.quantities import parse_quantity
from core.kube.client.api import Cluster
from core.kube.metrics import POINTS, watch_usage
from tests.unit.kube.fake_api import FakeApi, Fault


@pytest.mark.parametrize(
    ("text", "amount"),
    [
        ("250m", 0.25),
        ("2", 2.0),
        ("1500000n", 0.0015),
        ("10u", 1e-5),
        ("128Mi", 128 * 2**20),
        ("1.5Gi", 1.5 * 2**30),
        ("3k", 3000.0),
    ],
)
def test_quantities_are_parsed(text: str, amount: float) -> None:
    assert parse_quantity(text) == pytest.approx(amount)


@pytest.mark.parametrize("text", ["", "x", "12x"])
def test_an_invalid_quantity_is_an_error(text: str) -> None:
    with pytest.raises(ValueError, match=r"quantity|convert"):
        parse_quantity(text)


def _serve(api: FakeApi, cpu: str, names: tuple[str, ...], version: str = "v1beta1") -> None:
    container = {"usage": {"cpu": cpu, "memory": "64Mi"}}
    nodes = [{"metadata": {"name": "kube-1"}, "usage": {"cpu": cpu, "memory": "1Gi"}}]
    pods = [
        {"metadata": {"name": name, "namespace": "default"}, "containers": [container | {"name": "x"}, container]}
        for name in names
    ]
    root = f"/apis/metrics.k8s.io/{version}"
    answers: dict[str, dict[str, object]] = {f"{root}/nodes": {"items": nodes}, f"{root}/pods": {"items": pods}}
    answers |= {"/apis/metrics.k8s.io": {"preferredVersion": {"groupVersion": f"metrics.k8s.io/{version}"}}}
    api.faults = [Fault("GET", path, 200, body) for path, body in answers.items()]


async def test_each_reading_adds_a_point_and_removes_old_names(api: FakeApi, cluster: Cluster) -> None:
    clock = iter(range(1000))
    async with aclosing(watch_usage(cluster, 0.0, lambda: float(next(clock)))) as looks:
        _serve(api, "100m", ("a", "b"))
        first = await anext(looks)
        assert first.available
        assert [point.cpu for point in first.pods["default/a"]] == [pytest.approx(0.2)]
        assert first.pods["default/a"][0].memory == 128 * 2**20
        assert first.containers["default/a/x"][0].memory == 64 * 2**20
        _serve(api, "200m", ("a",))
        second = await anext(looks)
        assert [point.time for point in second.nodes["kube-1"]] == [0.0, 1.0]
        assert second.pods.keys() == {"default/a"}
        for _ in range(POINTS):
            _serve(api, "1", ("a",))
            last = await anext(looks)
    assert len(last.nodes["kube-1"]) == POINTS


async def test_missing_metrics_are_reported_and_retried(api: FakeApi, cluster: Cluster) -> None:
    async with aclosing(watch_usage(cluster, 0.0)) as looks:
        usage = await anext(looks)
        assert (usage.available, usage.reason) == (False, "the cluster serves no metrics: it has no metrics server")
        api.faults.append(Fault("GET", "/metrics.k8s.io", 503, {"message": "the server is currently unable"}))
        assert "currently unable" in (await anext(looks)).reason
        _serve(api, "1", ())
        assert (await anext(looks)).available


@pytest.mark.parametrize("version", ["v1beta1", "v1"])
async def test_metrics_use_the_preferred_version(api: FakeApi, cluster: Cluster, version: str) -> None:
    _serve(api, "1", ("a",), version)
    async with aclosing(watch_usage(cluster, 0.0)) as looks:
        assert (await anext(looks)).pods.keys() == {"default/a"}
