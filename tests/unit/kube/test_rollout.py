"""The status of rollouts, compared with `kubectl rollout status`."""

from __future__ import annotations

from typing import Any

import pytest

from core.kube.operations.rollout import status_text

DONE = {"replicas": 3, "updatedReplicas": 3, "readyReplicas": 3, "availableReplicas": 3}


@pytest.mark.parametrize(
    ("kind", "spec", "status", "text"),
    [
        ("Deployment", {}, DONE, "web: complete, 3 of 3 replicas are available"),
        ("Deployment", {"minReadySeconds": 60}, {"availableReplicas": 1}, "web: 1 of 3 replicas are available"),
        ("Deployment", {}, {"replicas": 4}, "web: 1 old replica is still terminating"),
        ("Deployment", {"paused": True}, {}, "web: paused, 3 of 3 replicas have the latest revision"),
        ("StatefulSet", {}, DONE, "web: complete, 3 of 3 replicas are ready"),
        ("StatefulSet", {}, {"updatedReplicas": 1}, "web: 1 of 3 replicas have the latest revision"),
        (
            "StatefulSet",
            {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}},
            {"updatedReplicas": 1},
            "web: complete, 3 of 3 replicas are ready; the partition keeps 2 at the previous revision",
        ),
        (
            "StatefulSet",
            {"updateStrategy": {"rollingUpdate": {"partition": 1}}},
            {"updatedReplicas": 1},
            "web: 1 of 2 replicas have the latest revision",
        ),
    ],
)
def test_the_status_of_a_rollout_matches_kubectl(
    kind: str, spec: dict[str, Any], status: dict[str, int], text: str
) -> None:
    owner = {"metadata": {"name": "web"}, "spec": {"replicas": 3} | spec, "status": DONE | status}
    assert status_text(kind, owner) == text
