"""Which changes of which steps discard a container with its anonymous volume."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

from core.engine.step import Change, Step
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.environment.data_migration.threats import threat
from core.model.phases import Phase

VOLUME = AnonymousVolume("alpha", "kube-2", "db", "main", "id", "/data", "/anonymous")


def scaling(before: int, after: int, image: str = "db:1") -> Change:
    return Change(
        "update", "Deployment default/db", f"replicas {before}\nimage db:1", f"replicas {after}\nimage {image}"
    )


@pytest.mark.parametrize(
    ("phase", "component", "target", "change", "discards"),
    [
        (Phase.WORKLOAD, "db", "db", scaling(1, 1, "db:2"), True),
        (Phase.WORKLOAD, "db", "db", scaling(2, 1), True),
        (Phase.WORKLOAD, "db", "db", scaling(1, 2, "db:2"), True),
        (Phase.WORKLOAD, "db", "db", scaling(1, 2), False),
        (Phase.WORKLOAD, "web", "web", scaling(2, 1), False),
        (Phase.REMOVE_PODS, "alpha", "alpha", Change("delete", "Deployment default/db"), True),
        (Phase.REMOVE_PODS, "alpha", "alpha", Change("delete", "Deployment default/db-2"), False),
        (Phase.REMOVE_PODS, "alpha", "alpha", Change("delete", "Service default/db"), False),
        (Phase.NODE_UPDATE, "alpha", "kube-2", Change("update", "node kube-2", after="pods stay"), False),
        (
            Phase.NODE_UPDATE,
            "alpha",
            "kube-2",
            Change("update", "node kube-2", after="pods stay; some may restart"),
            True,
        ),
        (Phase.DRAIN, "alpha", "kube-2", Change("delete", "node kube-2"), True),
        (Phase.DRAIN, "alpha", "kube-3", Change("delete", "node kube-3"), False),
    ],
)
def test_threats_in_a_cluster(phase: Phase, component: str, target: str, change: Change, discards: bool) -> None:
    test = threat(
        Step(f"{component}/step", component, target, phase, "", AsyncMock(), AsyncMock()), VOLUME, on_host=False
    )
    assert (test is not None and test([change])) == discards
