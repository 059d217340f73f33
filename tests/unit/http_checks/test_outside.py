"""Which AAAA records of a host name lead past the gateways."""

from __future__ import annotations

from types import SimpleNamespace

from core.environment.http_checks.outside import stale_ipv6

GATEWAY = SimpleNamespace(addresses=("192.0.2.1", "2001:db8::1"))


def test_neither_a_gateways_address_nor_one_that_dns64_has_made_up_is_stale() -> None:
    targets = {"192.0.2.1", "2001:db8::1", "64:ff9b::c000:201", "2001:db8::bad"}
    assert stale_ipv6(targets, [GATEWAY]) == ["2001:db8::bad"]


def test_a_silent_gateway_may_have_any_address() -> None:
    assert stale_ipv6({"192.0.2.1", "2001:db8::2"}, [GATEWAY, None]) == []
