"""Property test: every rollout respects its limits and finishes."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from core.simulator.kubernetes.controllers.workloads.rolling import bounds, roll_out
from core.simulator.kubernetes.unstructured import Object

amounts = st.one_of(st.integers(0, 5), st.integers(0, 100).map("{}%".format))


def a_set(name: str, size: int, available: int) -> Object:
    return {"metadata": {"name": name}, "spec": {"replicas": size}, "status": {"availableReplicas": available}}


@given(replicas=st.integers(0, 12), surge=amounts, unavailable=amounts, broken=st.integers(0, 12))
def test_rollout_respects_its_limits_and_finishes(
    replicas: int, surge: int | str, unavailable: int | str, broken: int
) -> None:
    strategy = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}
    deployment: Object = {"spec": {"replicas": replicas, "strategy": strategy}}
    above, below = bounds(deployment)
    new, old = a_set("new", 0, 0), a_set("old", replicas, max(0, replicas - broken))
    least = min(old["status"]["availableReplicas"], replicas - below)
    for _ in range(200):
        before = new["spec"]["replicas"], old["spec"]["replicas"]
        for name, size in roll_out(deployment, new, [old]).items():
            {"new": new, "old": old}[name]["spec"]["replicas"] = size
        for replica_set in (new, old):
            replica_set["status"]["availableReplicas"] = min(
                replica_set["status"]["availableReplicas"], replica_set["spec"]["replicas"]
            )
        assert new["spec"]["replicas"] + old["spec"]["replicas"] <= replicas + above
        assert new["status"]["availableReplicas"] + old["status"]["availableReplicas"] >= least
        if before == (new["spec"]["replicas"], old["spec"]["replicas"]):
            new["status"]["availableReplicas"] = min(new["spec"]["replicas"], new["status"]["availableReplicas"] + 1)
    assert (new["spec"]["replicas"], old["spec"]["replicas"]) == (replicas, 0)
