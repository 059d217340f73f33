"""The database loses no row, and has no failover, while Kubernetes is upgraded to the next minor version."""

from __future__ import annotations

import pytest

from tests.kubernetes.cloudnative_pg.site import NAME, Site
from tests.kubernetes.ledger import Ledger
from tests.mirror import store

pytestmark = pytest.mark.long


def test_kubernetes_is_upgraded(site: Site, ledger: Ledger) -> None:
    site.cluster["version"] = version = store.kubernetes("1.37")
    site.apply()
    site.run("deploy", NAME)
    assert site.ready() == 3
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in site.get("nodes")["items"]} == {f"v{version}"}
    site.check(ledger)
