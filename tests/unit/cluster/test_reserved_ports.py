"""Ports that gateways refuse are never allocated to applications."""

from __future__ import annotations

import pytest

from core.cluster.daemons.gateway import RESERVED_PORTS
from core.model.ports.allocation import RESERVED
from core.model.schema.scope import Protocol


@pytest.mark.parametrize("entry", RESERVED_PORTS)
def test_ports_reserved_on_gateways_are_never_allocated(entry: str) -> None:
    number, _, protocol = entry.partition("/")
    for reserved_protocol in [Protocol(protocol)] if protocol else list(Protocol):
        assert int(number) in RESERVED[reserved_protocol]
