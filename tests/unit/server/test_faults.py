"""A fault keeps its key while it lasts, and another fault has another."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.agent.alerts.window import Alarms, Fault
from core.api.health import with_health
from core.api.status import (
    ApplicationStatus,
    ComponentStatus,
    ConditionStatus,
    EnvironmentStatus,
    Impact,
    InstanceStatus,
    NodeStatus,
)
from core.server.faults import faults_of


def false(kind: str, reason: str, message: str) -> ConditionStatus:
    return ConditionStatus(kind, "False", reason, message)


def alpha(*conditions: ConditionStatus, off: str = "") -> ComponentStatus:
    names = ("kube-1", "kube-2", "kube-3")
    nodes = tuple(
        NodeStatus(name, "worker", name not in off, "", answers=name not in off, impact=Impact()) for name in names
    )
    return ComponentStatus("alpha", "KubernetesCluster", conditions, nodes=nodes)


def web(condition: ConditionStatus, **ready: bool) -> ComponentStatus:
    """With a replica on each of these nodes, whose names have `_` for `-`."""
    instances = tuple(InstanceStatus("web-x", "", up, node.replace("_", "-"), 0, 0) for node, up in ready.items())
    component = ComponentStatus("web", "KubernetesPod", (condition,), cluster="alpha", instances=instances)
    applications = (ApplicationStatus("site", any(ready.values())),)
    return replace(component, replicas=len(ready), ready_replicas=sum(ready.values()), applications=applications)


def box(*failing: str) -> ComponentStatus:
    condition = false("ApplicationsReady", "NotRunning", "; ".join(f"{name}: exited" for name in failing))
    applications = tuple(ApplicationStatus(name, name not in failing) for name in ("wiki", "mail"))
    return ComponentStatus("box", "DockerStandaloneHost", (condition,), applications=applications)


def extras(message: str) -> ComponentStatus:
    return ComponentStatus("extras", "KubernetesManifest", (false("Ready", "ObjectsDiffer", message),), cluster="alpha")


def faults(*components: ComponentStatus, trouble: str = "") -> list[Fault]:
    status = EnvironmentStatus("site", "ready", "inventory", False, components, deployed=True, trouble=trouble)
    return faults_of(with_health(status))


def keys(present: list[Fault]) -> set[tuple[str, str]]:
    return {(fault.key, fault.health) for fault in present}


def lacking(text: str = "") -> ConditionStatus:
    return false("Ready", "ReplicasNotReady", f"not all replicas are ready; {text}")


NOT_READY = false("NodesReady", "NodesNotReady", "kube-2: Kubelet stopped posting node status")
NO_VOTE = false("EtcdHealthy", "MembersDown", "not healthy: kube-2; 2 of 3 voters healthy, 2 needed")
NO_NETWORK = ConditionStatus("NetworkReady", "Unknown", "CannotLook", "kube-2 does not answer")
EXPIRED = false("HostCertificatesValid", "Expired", "a.example.org: the certificate expired")
STOPPED = false("DaemonsRunning", "Stopped", "kube-2: kubelet is stopped; run `systemctl start kubelet` there")
FULL = false("DisksHaveRoom", "NearlyFull", "kube-2: the disk of /var has 1 GiB of 20 GiB left; remove files")
CRASHING = web(lacking("web-1: CrashLoopBackOff"), kube_1=False)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (faults(alpha(), CRASHING), faults(alpha(), web(lacking("web-2: Error"), kube_3=False))),
        (
            faults(alpha(NO_VOTE, off="kube-2")),
            faults(alpha(NOT_READY, NO_VOTE, NO_NETWORK, off="kube-2"), web(lacking(), kube_1=True, kube_2=False)),
        ),
        (
            faults(alpha(NOT_READY, off="kube-2"), web(ConditionStatus("Ready", "True"), kube_2=True)),
            faults(alpha(NOT_READY, off="kube-2"), web(lacking(), kube_2=False)),
        ),
        (faults(alpha(STOPPED)), faults(alpha(STOPPED, off="kube-2"))),
        (faults(alpha(FULL)), faults(alpha(replace(FULL, message=FULL.message.replace("1 GiB", "9 MiB"))))),
        (faults(extras("Job shop/mail-29984900 has failed")), faults(extras("Job shop/mail-29984901 has failed"))),
        (faults(trouble="no answer in 10 s"), faults(trouble="refused")),
    ],
)
def test_one_fault_keeps_its_keys(before: list[Fault], after: list[Fault]) -> None:
    assert keys(before) == keys(after) != set()


@pytest.mark.parametrize(
    ("before", "after", "cause"),
    [
        (faults(box("wiki")), faults(box("wiki", "mail")), "mail: exited"),
        (faults(alpha(NOT_READY, off="kube-2")), faults(alpha(NOT_READY, EXPIRED, off="kube-2")), "expired"),
        (
            faults(alpha(NOT_READY, off="kube-2")),
            faults(alpha(replace(NOT_READY, message="kube-2: gone; kube-3: gone"), off="kube-2 kube-3")),
            "kube-3",
        ),
        (
            faults(alpha(NOT_READY, off="kube-2"), web(lacking(), kube_1=True, kube_2=False, kube_3=True)),
            faults(alpha(NOT_READY, off="kube-2"), web(lacking("Error"), kube_1=True, kube_2=False, kube_3=False)),
            "Error",
        ),
        (
            faults(alpha(EXPIRED)),
            faults(alpha(replace(EXPIRED, message=f"{EXPIRED.message}; b.example.org: the certificate expired"))),
            "b.example.org",
        ),
        (
            faults(alpha(STOPPED)),
            faults(alpha(false("DaemonsRunning", "Hung", f"kube-2: containerd hangs; restart it; {STOPPED.message}"))),
            "containerd",
        ),
        (faults(extras("port 80: refused")), faults(extras("port 80, port 81: refused")), "port 81"),
        (faults(extras("Secret a differs")), faults(extras("Secret a differs, Service b is missing")), "Service b"),
    ],
)
def test_a_further_fault_has_one_further_key(before: list[Fault], after: list[Fault], cause: str) -> None:
    (new,) = (fault for fault in after if (fault.key, fault.health) not in keys(before))
    assert cause in new.cause and keys(before) < keys(after)


@pytest.mark.parametrize(
    "blind",
    [
        faults(trouble="the provider does not answer"),
        faults(replace(box(), conditions=(ConditionStatus("EngineReady", "Unknown", "CannotLook"),), seen=0.0)),
    ],
)
def test_an_outage_does_not_end_by_going_out_of_sight(blind: list[Fault]) -> None:
    alarms = Alarms(0)
    alarms.look(faults(box("wiki")), 0)
    news = alarms.look(blind, 1)
    assert news and (news.health, news.ended) == ("down", ())


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (faults(alpha(FULL)), faults(alpha(NOT_READY, off="kube-2"))),
        (faults(alpha(), web(lacking(), kube_1=False, kube_2=True)), faults(alpha(), CRASHING)),
    ],
)
def test_a_fault_does_not_end_by_getting_worse(before: list[Fault], after: list[Fault]) -> None:
    alarms = Alarms(0)
    alarms.look(before, 0)
    news = alarms.look(after, 1)
    assert news and news.began and news.ended == ()
