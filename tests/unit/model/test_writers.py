"""A new document gives each volume one writer, unless it is shared."""

from __future__ import annotations

import pytest

from core.environment.checks.document import find_mistakes
from core.model.document import parse
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod

CLAIM: Part = {"kind": "claim", "claim": "files", "size": "1Gi"}
FOLDER: Part = {"kind": "host-path", "path": "/srv/files"}
VOLUMES = pytest.mark.parametrize("volume", [CLAIM, FOLDER], ids=["claim", "host-path"])


def mounting(name: str, volume: Part, **fields: bool) -> Part:
    return application(name, volumes={"/data": volume | fields})


def mistakes(*parts: Part) -> list[str]:
    return [mistake.found for mistake in find_mistakes(parse(document(CLUSTER, *parts)))]


@VOLUMES
def test_replicas_need_a_volume_that_is_shared_or_read_only(volume: Part) -> None:
    (mistake,) = mistakes(pod("web", mounting("web", volume), replicas=2))
    assert mistake.startswith("2 replicas would write to the same files in ")
    assert not mistakes(pod("web", mounting("web", volume, shared=True), replicas=2))
    assert not mistakes(pod("web", mounting("web", volume, read_only=True), replicas=2))


@VOLUMES
def test_every_one_of_several_writers_must_share(volume: Part) -> None:
    web, worker = mounting("web", volume, shared=True), mounting("worker", volume)
    (in_pods,), (on_host,) = mistakes(pod("web", web), pod("worker", worker)), mistakes(host(web, worker))
    assert in_pods.endswith("files, to which web writes too")
    assert on_host.endswith("files, to which box/web writes too")
    assert not mistakes(host(web, mounting("worker", volume, shared=True)))
    assert not mistakes(host(worker, mounting("reader", volume, read_only=True)))


@VOLUMES
def test_one_pod_is_one_writer_and_a_host_has_its_own_volumes(volume: Part) -> None:
    web, worker = mounting("web", volume), mounting("worker", volume)
    assert not mistakes(pod("both", web, worker), host(web))
