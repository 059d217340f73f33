"""What is said of components that were looked at."""

from __future__ import annotations

import pytest

from core.api.status import InstanceStatus
from core.environment.status.summary import _pod_condition
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod


def _instances(*ready: bool) -> list[InstanceStatus]:
    return [
        InstanceStatus(f"web-{number}", "Running" if instance else "Pending", instance, "kube-2", 0, 9)
        for number, instance in enumerate(ready)
    ]


@pytest.mark.parametrize(
    ("ready", "truth", "message"),
    [
        ([True, True], "True", "2 of 2 replicas are ready"),
        ([True, False], "False", "1 of 2 replicas are ready; web-1: Pending"),
        ([True, True, False], "False", "2 of 2 replicas are ready; web-2: Pending"),
        ([True, True, True], "False", "replicas: 3 running, 2 declared"),
        ([], "False", "replicas: 0 running, 2 declared"),
    ],
)
def test_a_pod_says_what_differs_from_what_is_declared(ready: list[bool], truth: str, message: str) -> None:
    pod = KubernetesPod(name="web", cluster="alpha", applications=[Application(name="site", image="nginx:1.29")])
    condition = _pod_condition(pod, _instances(*ready))
    assert (condition.status, condition.message) == (truth, message)
