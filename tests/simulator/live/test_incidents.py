"""Incident reports of a simulated cluster."""

from __future__ import annotations

import base64
import random

import pytest

from core.api.objects import Target
from core.kube.tables.kinds import NAMESPACE, POD
from core.operations.diagnosis.incidents import Incidents
from core.support.errors import NotFound
from tests.simulator.live.world import ALPHA, World, metadata


async def test_a_report_holds_everything_except_secrets(alpha: World) -> None:
    chance = random.Random(13)
    values = ["".join(chance.choices("abcdefghij0123456789", k=chance.randint(6, 40))) for _ in range(50)]
    for number, value in enumerate(values):
        data = {"key": base64.b64encode(value.encode()).decode()}
        alpha.running.objects.create("secrets", {"metadata": metadata(f"s{number}"), "data": data, "type": "Opaque"})
    env = [{"name": f"V{number}", "value": value} for number, value in enumerate(values)]
    env.append({"name": "MYSQL_PWD", "value": "in-no-secret"})
    values.append("in-no-secret")
    web = await alpha.deploy(replicas=1, container={"env": env})
    (pod,) = await alpha.pods()
    await alpha.served.kubelets.log(pod.name).write(*(f"connected with {value}!" for value in values), "the last line")
    incidents = Incidents(alpha.live._connections)
    for target in (web, pod, Target(ALPHA, NAMESPACE, "default")):
        text = (await incidents.report(target)).text
        assert [value for value in values if value in text or base64.b64encode(value.encode()).decode() in text] == []
        assert "the last line" in text
        assert pod.name in text
        assert "cannot be read" not in text


async def test_an_object_that_never_existed_is_not_found(alpha: World) -> None:
    for target in (alpha.target(POD, "nope"), Target(ALPHA, NAMESPACE, "nope")):
        with pytest.raises(NotFound, match="nope does not exist"):
            await Incidents(alpha.live._connections).report(target)


async def test_a_deleted_object_is_reported_while_its_events_last(alpha: World) -> None:
    about = {"kind": "Pod", "name": "gone", "namespace": "default"}
    event = {"metadata": metadata("gone.1"), "involvedObject": about, "message": "\x1b]0;TITLE\x07evicted\u202e"}
    alpha.running.objects.create("events", event)
    text = (await Incidents(alpha.live._connections).report(alpha.target(POD, "gone"))).text
    assert "cannot be read: " in text
    assert "evicted" in text
    assert text.replace("\n", "").isprintable()


async def test_the_rules_of_a_namespace_are_listed(alpha: World) -> None:
    review = await alpha.live.access_rules(ALPHA, "default")
    assert "*" in next(rule for rule in review.rules if rule.resource == "*").verbs
