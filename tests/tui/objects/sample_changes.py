"""Sample lines for the page of what changed."""

from __future__ import annotations

from core.api.live.changes import Change, ChangesSource
from core.api.live.comparison import FieldDifference
from core.api.objects import Kind, Target
from tests.tui.fakes.data import ALPHA, NOON

DEPLOYMENT = Target(ALPHA, Kind("Deployment", "deployments", "apps/v1"), "web", "shop")
_POD = Target(ALPHA, Kind("Pod", "pods", "v1"), "web-1", "shop")
_IMAGE = FieldDifference("spec.template.spec.containers[site].image", "web:1", "web:2")

ROLLOUT = Change("a", NOON - 60, "rollout", ALPHA, "Deployment web", "site image web:1 → 2", DEPLOYMENT, who="ci",
                 health="busy", fields=(_IMAGE,))  # fmt: skip
RESTART = Change("b", NOON - 30, "restart", ALPHA, "Pod web-1", "site: exit 3", _POD, "Deployment web", health="bad",
                 count=4, details=("web-1, restart 4: exit 3", "web-2, restart 1: exit 3"))  # fmt: skip
DONE = (ChangesSource(ALPHA, complete=True),)
