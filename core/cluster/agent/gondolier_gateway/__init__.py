"""Publish the Services of a Kubernetes cluster on this machine: TCP ports by HAProxy, UDP ports by nftables.

Runs as root under systemd on a gateway, with Python's standard library only: `gateway.py CONFIG.json` (see
`Settings`). Services and EndpointSlices are watched. Pods come and go through HAProxy's socket; only other ports or
options take a reload. What HAProxy or nftables refuses is left out and flagged, and while the API is away the last good
configuration stays. What is served, and why something is not, is in `status.json` in the state directory.

The names here are the rules without I/O, which simulated gateways use as well.
"""

from .decisions import _row, publications
from .objects import gateways_of, service_of, slice_of
from .rendering import render_haproxy
from .reports import reports
from .settings import Settings

__all__ = ["Settings", "_row", "gateways_of", "publications", "render_haproxy", "reports", "service_of", "slice_of"]
