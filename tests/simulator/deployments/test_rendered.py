"""A deployment writes no file and applies no object that the text of `tests/rendered` lacks."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.store.store import Store
from tests.rendered import FOLDER
from tests.rendered.suites import SUITES
from tests.simulator.lab import Lab


@pytest.fixture
def applied(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """Kind and name of each object that is applied during the test."""
    names, apply = set[str](), Cluster.apply

    async def noting(cluster: Cluster, manifest: Any, **options: Any) -> Any:
        names.add(f"{manifest['kind']} {manifest['metadata']['name']}")
        return await apply(cluster, manifest, **options)

    monkeypatch.setattr(Cluster, "apply", noting)
    return names


@pytest.mark.parametrize("suite", ["conformance-flannel", "vm-calico", "vm-docker"])
async def test_the_text_has_all_that_a_deployment_brings(suite: str, applied: set[str], tmp_path: Path) -> None:
    document = SUITES[suite].documents[0] | {"environment": "lab", "provider": {"kind": "simulated"}}
    with Store(tmp_path) as store:
        lab = Lab(tmp_path, store)
        try:
            assert (await lab.deploy(json.dumps(document))).good, "\n".join(lab.report.texts)
        finally:
            await lab.client.stop()
    written = set(re.findall(r"(?:created|updated) (file \S+)", "\n".join(lab.report.texts)))
    sections = set(re.findall(r"(?m)^=== (\S+ \S+)", (FOLDER / f"{suite}.txt").read_text(encoding="utf-8")))
    assert written
    assert (written | applied) - sections == set()
