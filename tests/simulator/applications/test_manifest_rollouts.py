"""A deployment succeeds only when its manifests' workloads run."""

from __future__ import annotations

from tests.outliving import manifest
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, document
from tests.simulator.applications.undeclared import deployment

DOCUMENT = document(CLUSTER)


def with_shop(container: Part, **fields: object) -> str:
    return document(CLUSTER, manifest("shop", deployment("shop", **container)) | {"cluster": "alpha"} | fields)


async def test_a_sound_workload_is_ready_when_the_run_ends(lab: Applications) -> None:
    await lab.deployed_as(with_shop({}))
    assert (await lab.backend.environments.status("lab")).health == "well"


async def test_a_broken_one_fails_the_run_unless_it_is_not_awaited(lab: Applications) -> None:
    broken = {"image": "example.org/no-such-image:1"}
    assert not (await lab.deploy(with_shop(broken, timeout=2))).good
    assert "no-such-image" in "\n".join(lab.report.texts)
    await lab.deployed_as(with_shop(broken, wait=False))
