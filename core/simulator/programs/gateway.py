"""The programs of gateways: HAProxy, its agent, and keepalived."""

from __future__ import annotations

from core.simulator.gateway.agent import GatewayAgent
from core.simulator.gateway.haproxy import Haproxy
from core.simulator.gateway.keepalived import Keepalived

__all__ = ["GatewayAgent", "Haproxy", "Keepalived"]
