"""Status texts of kubectl."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.agent.common.periods import age_text
from core.kube.rows import Metadata, NodeRow, PodRow
from core.kube.rows.status_text import PodSummary, _full_summary, age_seconds, node_status, pod_summary, restarts_text
from tests.unit.kube.samples import pod, running


def _row(status: dict[str, Any], spec: dict[str, Any] | None = None, **metadata: Any) -> PodRow:
    thing = pod("web")
    thing["status"] = status
    thing["spec"] |= spec or {}
    thing["metadata"] |= metadata
    return msgspec.convert(thing, PodRow)


def _container(ready: bool = False, restarts: int = 0, name: str = "site", **state: Any) -> dict[str, Any]:
    return {"name": name, "ready": ready, "restartCount": restarts, "state": state}


_READY = [{"type": "Ready", "status": "True"}]
_BACK_OFF = {"reason": "CrashLoopBackOff", "message": "back-off 10s"}


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        ({"phase": "Pending"}, PodSummary("Pending", 0, 1, 0)),
        ({"phase": "Failed", "reason": "Evicted"}, PodSummary("Evicted", 0, 1, 0)),
        (
            {
                "phase": "Pending",
                "conditions": [{"type": "PodScheduled", "status": "False", "reason": "SchedulingGated"}],
            },
            PodSummary("SchedulingGated", 0, 1, 0),
        ),
        (
            {"phase": "Pending", "containerStatuses": [_container(waiting={"reason": "ContainerCreating"})]},
            PodSummary("ContainerCreating", 0, 1, 0),
        ),
        (
            {"phase": "Running", "containerStatuses": [_container(True, 2, running={})], "conditions": _READY},
            PodSummary("Running", 1, 1, 2),
        ),
        (
            {"phase": "Running", "containerStatuses": [_container(False, 7, waiting=_BACK_OFF)]},
            PodSummary("CrashLoopBackOff", 0, 1, 7),
        ),
        (
            {"phase": "Failed", "containerStatuses": [_container(terminated={"exitCode": 3})]},
            PodSummary("ExitCode:3", 0, 1, 0),
        ),
        (
            {"phase": "Failed", "containerStatuses": [_container(terminated={"exitCode": 137, "signal": 9})]},
            PodSummary("Signal:9", 0, 1, 0),
        ),
        (
            {"phase": "Succeeded", "containerStatuses": [_container(terminated={"reason": "Completed"})]},
            PodSummary("Completed", 0, 1, 0),
        ),
    ],
)
def test_the_status_of_a_pod_comes_from_its_containers(status: dict[str, Any], expected: PodSummary) -> None:
    assert pod_summary(_row(status)) == expected


def test_a_completed_container_leaves_the_pod_running() -> None:
    done, on = _container(terminated={"reason": "Completed"}), _container(True, name="two", running={})
    status = {"phase": "Running", "containerStatuses": [done, on]}
    assert pod_summary(_row(status)).status == "NotReady"
    assert pod_summary(_row(status | {"conditions": _READY})).status == "Running"


@pytest.mark.parametrize(
    ("state", "word"),
    [
        ({"running": {}}, "Init:0/2"),
        ({"waiting": {"reason": "PodInitializing"}}, "Init:0/2"),
        ({"waiting": {"reason": "ErrImagePull"}}, "Init:ErrImagePull"),
        ({"terminated": {"exitCode": 1, "reason": "Error"}}, "Init:Error"),
        ({"terminated": {"exitCode": 4}}, "Init:ExitCode:4"),
    ],
)
def test_an_unfinished_init_container_determines_the_status(state: dict[str, Any], word: str) -> None:
    spec = {"initContainers": [{"name": "one"}, {"name": "two"}]}
    init_statuses = [_container(False, 3, "one", **state)]
    assert pod_summary(_row({"phase": "Pending", "initContainerStatuses": init_statuses}, spec)) == PodSummary(
        word, 0, 1, 3
    )


def test_a_sidecar_counts_as_a_container() -> None:
    spec = {"initContainers": [{"name": "proxy", "restartPolicy": "Always"}]}
    sidecar = _container(True, 1, "proxy", running={}) | {"started": True}
    own = [_container(True, 2, running={})]
    row = _row({"phase": "Running", "initContainerStatuses": [sidecar], "containerStatuses": own}, spec)
    assert pod_summary(row) == PodSummary("Running", 2, 2, 3)


def test_a_deleted_pod_is_terminating_unless_it_has_finished() -> None:
    leaving: dict[str, Any] = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
    assert pod_summary(_row({"phase": "Running"}, None, **leaving)).status == "Terminating"
    assert pod_summary(_row({"phase": "Succeeded"}, None, **leaving)).status == "Succeeded"
    assert pod_summary(_row({"phase": "Running", "reason": "NodeLost"}, None, **leaving)).status == "Unknown"


@pytest.mark.parametrize(
    ("conditions", "unschedulable", "word"),
    [
        ([], False, "Unknown"),
        ([{"type": "Ready", "status": "True"}], False, "Ready"),
        ([{"type": "Ready", "status": "Unknown"}], False, "NotReady"),
        ([{"type": "Ready", "status": "True"}], True, "Ready,SchedulingDisabled"),
    ],
)
def test_the_status_of_a_node(conditions: list[dict[str, str]], unschedulable: bool, word: str) -> None:
    thing = {
        "metadata": {"name": "kube-2"},
        "spec": {"unschedulable": unschedulable, "podCIDR": "10.1.0.0/24"},
        "status": {"conditions": conditions},
    }
    node = msgspec.convert(thing, NodeRow)
    assert node_status(node) == word
    assert node.spec.pod_cidr == "10.1.0.0/24"


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0s"),
        (119, "119s"),
        (120, "2m"),
        (330, "5m30s"),
        (600, "10m"),
        (10799, "179m"),
        (10800, "3h"),
        (11460, "3h11m"),
        (28800, "8h"),
        (172800, "2d"),
        (187200, "2d4h"),
        (691200, "8d"),
        (63072000, "2y"),
        (63158400, "2y1d"),
        (252288000, "8y"),
    ],
)
def test_ages_have_the_format_of_kubectl(seconds: int, text: str) -> None:
    assert age_text(seconds) == text


@given(st.integers(min_value=0, max_value=10**9))
def test_an_age_is_never_rounded_up(seconds: int) -> None:
    units = {"s": 1, "m": 60, "h": 3600, "d": 86400, "y": 365 * 86400}
    number, total = "", 0
    for letter in age_text(seconds):
        if letter.isdigit():
            number += letter
        else:
            total += int(number) * units[letter]
            number = ""
    assert total <= seconds <= total * 1.2 + 1


def test_an_age_starts_at_creation_and_is_not_negative() -> None:
    now = datetime.now(UTC)
    assert age_seconds(Metadata("a", creation_timestamp=now - timedelta(seconds=90)), now) == 90
    assert age_seconds(Metadata("a", creation_timestamp=now + timedelta(seconds=5)), now) == 0
    assert age_seconds(Metadata("a"), now) == 0


@given(
    st.sampled_from(["Running", "Pending", "Failed"]), st.booleans(), st.booleans(), st.integers(0, 3), st.booleans()
)
def test_the_fast_path_has_the_same_result(phase: str, ready: bool, leaving: bool, restarts: int, waits: bool) -> None:
    status = running("containerd://a", restarts)
    container = status["containerStatuses"][0]
    container["ready"] = ready
    if waits:
        container["state"] = {"waiting": {"reason": "CrashLoopBackOff"}}
    thing = pod("a", **status | {"phase": phase})
    if leaving:
        thing["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    row = msgspec.convert(thing, PodRow)
    assert pod_summary(row) == _full_summary(row)


def test_the_last_restart_is_the_latest_end_of_a_container_that_counts() -> None:
    """printPod of kubernetes/pkg/printers/internalversion/printers.go."""
    ends = {"site": "2026-01-01T00:00:00Z", "two": "2026-01-02T00:00:00Z", "prep": "2026-01-03T00:00:00Z"}
    site, two, prep = (
        _container(True, 1, name, running={}) | {"lastState": {"terminated": {"exitCode": 1, "finishedAt": end}}}
        for name, end in ends.items()
    )
    running = {"phase": "Running", "containerStatuses": [site, two]}
    assert pod_summary(_row(running, {"containers": [{"name": "site"}, {"name": "two"}]})).restarted == datetime(
        2026, 1, 2, tzinfo=UTC
    )
    initialising = _row({"phase": "Pending", "initContainerStatuses": [prep]}, {"initContainers": [{"name": "prep"}]})
    assert pod_summary(initialising).restarted == datetime(2026, 1, 3, tzinfo=UTC)


def test_restarts_say_how_long_ago_the_last_one_was() -> None:
    assert [restarts_text(74, 12), restarts_text(3, 7300), restarts_text(2, None)] == [
        "74 (12s ago)",
        "3 (121m ago)",
        "2",
    ]
