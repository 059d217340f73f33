"""Incident reports of a simulated cluster."""

from __future__ import annotations

import base64
import random

from core.api.objects import Target
from core.kube.kinds import NAMESPACE, POD
from core.operations.incidents import Incidents
from tests.simulator.live.world import ALPHA, World, metadata


async def test_a_report_holds_everything_except_secrets(alpha: World) -> None:
    chance = random.Random(13)
    values = ["".join(chance.choices("abcdefghij0123456789", k=chance.randint(6, 40))) for _ in range(50)]
    for number, value in enumerate(values):
        data = {"key": base64.b64encode(value.encode()).decode()}
        alpha.running.objects.create("secrets", {"metadata": metadata(f"s{number}"), "data": data, "type": "Opaque"})
    env = [{"name": f"V{number}", "value": value} for number, value in enumerate(values)]
    web = await alpha.deploy(replicas=1, container={"env": env})
    (pod,) = await alpha.pods()
    await alpha.served.kubelets.log(pod.name).write(*(f"connected with {value}!" for value in values), "the last line")
    incidents = Incidents(alpha.live._connections)
    for target in (web, pod, Target(ALPHA, NAMESPACE, "default")):
        text = await incidents.report(target)
        assert [value for value in values if value in text or base64.b64encode(value.encode()).decode() in text] == []
        assert "the last line" in text
        assert pod.name in text
        assert "cannot be read" not in text


async def test_a_missing_object_harms_no_other_part(alpha: World) -> None:
    text = await Incidents(alpha.live._connections).report(alpha.target(POD, "gone"))
    assert "cannot be read: " in text
    assert "## Events" in text


async def test_the_rules_of_a_namespace_are_listed(alpha: World) -> None:
    found = await alpha.live.access_rules(ALPHA, "default")
    assert "*" in next(rule for rule in found.rules if rule.resource == "*").verbs
