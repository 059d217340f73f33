"""Which objects a diagnosis reads."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

from core.api.objects import Target
from core.kube.diagnosis.objects import Pod, Workload
from core.kube.diagnosis.reading import Reader
from core.kube.tables.kinds import DEPLOYMENT
from tests.unit.kube.diagnosis_samples import NOW, PROD, Object, row


async def test_a_workload_is_not_blamed_for_pods_that_only_match_its_selector() -> None:
    def owned_by(name: str) -> Object:
        return {"ownerReferences": [{"kind": "Any", "name": name, "uid": f"uid-{name}", "controller": True}]}

    sets = [row(Workload, f"{name}-1", metadata=owned_by(name)) for name in ("web", "canary")]
    pods = [row(Pod, f"{name}-a", metadata=owned_by(name)) for name in ("web-1", "canary-1")]
    cluster = Mock(list=AsyncMock(side_effect=[[*pods, row(Pod, "stray")], sets]))
    web = Target(PROD, DEPLOYMENT, "web", "shop", "uid-web")
    assert await Reader(cluster, PROD, NOW).owned_pods(web, "app=web") == pods[:1]
