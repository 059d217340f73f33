"""New machines come before old ones go, replicas end apart, and the status says what each machine's death would take.

The tests build on each other.
"""

from __future__ import annotations

from core.api.status import Impact
from tests.simulator.applications.conftest import Applications, home, lab
from tests.simulator.applications.documents import CLUSTER, Part, application, document, pod, port
from tests.simulator.volumes.container_shell import in_pod

__all__ = ["home", "lab"]


LEDGER = pod(
    "db", application("main", image="redis:8", volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}})
)


def declared(workers: Part, replicas: int = 2) -> str:
    cluster = CLUSTER | {"workers": {"count": 2, "max": 5} | workers}
    return document(cluster, pod("web", application("site", port(80)), replicas=replicas), LEDGER)


DOCUMENT = declared({})


async def nodes_of(lab: Applications, component: str) -> list[str]:
    return sorted(instance.node for instance in (await lab.component(component)).instances if instance.ready)


async def workers(lab: Applications) -> list[str]:
    return sorted(node.name for node in (await lab.component("alpha")).nodes if node.role == "worker")


async def warnings(lab: Applications, text: str) -> list[str]:
    await lab.backend.documents.apply(text, "lab.yaml")
    advice = (warning for step in await lab.plan() for warning in step["advice"])
    return [warning for warning in advice if "death" in warning]


def assert_order(lab: Applications, *texts: str) -> None:
    report = "\n".join(lab.report.texts)
    places = [report.find(text) for text in texts]
    assert places == sorted(places) and places[0] >= 0, report


async def test_each_machine_says_what_would_go_with_it(lab: Applications) -> None:
    impacts = {node.name: node.impact for node in (await lab.component("alpha")).nodes}
    (holder,) = await nodes_of(lab, "db")
    assert impacts == dict.fromkeys(("kube-2", "kube-3"), Impact()) | {
        "kube-1": Impact(api=True),
        "gateway-1": Impact(addresses=((await lab.machines())["gateway-1"],)),
        holder: Impact(stopping=("db",), data=("claim default/ledger",)),
    }


async def test_a_plan_warns_only_if_it_makes_a_death_worse(lab: Applications) -> None:
    (warning,) = await warnings(lab, declared({}, replicas=1))
    assert warning.endswith("restarts elsewhere: web")
    (warning,) = await warnings(lab, declared({"count": 1}))
    assert warning.endswith("stays down: web")
    assert await warnings(lab, declared({"without": ["kube-2"]})) == []
    assert await warnings(lab, declared({"count": 3}, replicas=3)) == []
    assert await warnings(lab, DOCUMENT) == []


async def test_an_exchanged_worker_is_drained_when_its_successor_has_the_images(lab: Applications) -> None:
    await in_pod(lab, "id=db", "echo rows > /data/f")
    (old,) = await nodes_of(lab, "db")
    await lab.deployed_as(declared({"without": [old]}))
    assert_order(lab, "node kube-4 is ready", "redis:8", f"draining {old}", "while it is in use", "default/db-")
    assert await nodes_of(lab, "web") == await workers(lab)
    assert (await in_pod(lab, "id=db", "cat /data/f"), await lab.plan()) == ("rows\n", [])


async def test_a_replaced_worker_has_a_stand_in_that_leaves_again(lab: Applications) -> None:
    before, (name,) = await workers(lab), await nodes_of(lab, "db")
    outcome = await lab.act(f"alpha/{name}", "replace-node")
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert_order(
        lab, f"node {name}-temp is ready", f"draining {name}", f"node {name} is ready", f"draining {name}-temp"
    )
    assert await nodes_of(lab, "web") == await workers(lab) == before
    assert (await in_pod(lab, "id=db", "cat /data/f"), await lab.plan()) == ("rows\n", [])


async def test_without_room_for_a_stand_in_a_worker_is_replaced_with_a_warning(lab: Applications) -> None:
    await lab.inject("quota-exceeded", parameters={"machines": 4})
    outcome = await lab.act("alpha/kube-4", "replace-node")
    await lab.clear()
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert_order(lab, "no machine can take the pods of kube-4 first", "draining kube-4")
    assert await nodes_of(lab, "web") == await workers(lab)


async def test_replicas_are_spread_again_after_a_reboot(lab: Applications) -> None:
    assert (await lab.act("alpha/kube-4", "reboot")).good
    assert_order(lab, "draining kube-4", "spreading")
    assert await nodes_of(lab, "web") == await workers(lab)
