"""A question names the machine and the pods that it hits."""

from __future__ import annotations

import pytest

from core.actions import action
from core.api.home.runs import PlanChange, PlanStep, Preview
from core.api.objects import Target
from core.kube.tables.kinds import JOB, STATEFUL_SET
from core.support.errors import Unreachable
from tests.tui.conftest import Open
from tests.tui.driving import dialog
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, lab
from tui.state.console_actions import Permissions, describe_objects, offer_for

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_the_worker_that_goes_is_the_plans(console: Open, fake: FakeBackend) -> None:
    changes = tuple(PlanChange("delete", f"{noun} kube-3", False, ()) for noun in ("machine", "etcd member"))
    fake.runs.plan = Preview("lab", (PlanStep("alpha/kube-3/delete", "alpha", "kube-3", "delete", "", "", changes),))
    async with console() as driven:
        await driven.select("lab", "alpha", "workers")
        await driven.press("minus")
        text = await dialog(driven)
    assert "Removes   1 machine (kube-3)" in text and "Pods on kube-3: " in text
    assert "etcd will run on kube-1, kube-2, and tolerate the loss of none." in " ".join(text.split())
    assert "web-6c9f7d4b5-k8wzn" in text
    assert "spec.nodeName=kube-3" in str(fake.live.called("listing"))
    assert fake.runs.called("action_steps") == [("action_steps", "lab", "alpha", "scale-workers-down", None)]


async def test_without_a_plan_the_question_says_so(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["action_steps"] = Unreachable("no answer")
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("minus")
        assert "What it would do is unknown: no answer" in await dialog(driven)


def test_marked_objects_are_counted_by_kind_and_told_from_others() -> None:
    job, other_job, database = Target(ALPHA, JOB, "a"), Target(ALPHA, JOB, "b"), Target(ALPHA, STATEFUL_SET, "db")
    assert describe_objects([job, other_job, database]) == "2 jobs, 1 statefulset"
    first, second = (offer_for(action("delete"), [each, database], lab(), Permissions()) for each in (job, other_job))
    assert first.title == second.title
    assert first.subject != second.subject
