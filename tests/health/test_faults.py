"""Within 30 s of each fault and each cure, the health agrees with the client, and the cause names the place."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from tests.health.faults import FAULTS, Fault, pairs
from tests.health.judging import await_agreement, injected
from tests.health.site import Site
from tests.seed import SEED

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]


def name_of(faults: Sequence[Fault]) -> str:
    return "+".join(fault.name for fault in faults)


def judge(site: Site, faults: Sequence[Fault]) -> None:
    with injected(site, faults):
        await_agreement(site, faults, name_of(faults))
    await_agreement(site, (), f"the cure of {name_of(faults)}")


@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.name)
def test_one(site: Site, fault: Fault) -> None:
    judge(site, [fault])


@pytest.mark.parametrize("faults", pairs(SEED, 6), ids=name_of)
def test_two(site: Site, faults: Sequence[Fault]) -> None:
    judge(site, faults)
