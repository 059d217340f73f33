"""Kubernetes' conformance tests, on Calico through WireGuard."""

from __future__ import annotations

import pytest

from tests.conformance.clusters import Cluster
from tests.conformance.specs import Selection
from tests.conformance.verdict import TIMEOUT, assert_conforms

pytestmark = [pytest.mark.long, pytest.mark.timeout(TIMEOUT)]


def test_every_spec_passes(selection: Selection, calico: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    with capsys.disabled():
        assert_conforms(calico, selection)
