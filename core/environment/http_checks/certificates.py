"""Whether the certificate that visitors get for a host name has expired, whoever has issued it; no I/O."""

from __future__ import annotations

import base64
from datetime import datetime

from cryptography import x509

from core.agent.common.probe import Answer, Request
from core.environment.http_checks.declared_ports import HTTPS
from core.environment.http_checks.route import Entrance, Route


def handshake(route: Route, entrance: Entrance) -> Request:
    """The request for a host name's certificate. The ingress controller has HTTPS for all, and answers it itself."""
    return Request(entrance.address, HTTPS, host=route.host, tls=True)


def expiry(route: Route, answer: Answer, now: datetime) -> str:
    """The fault if the certificate in the answer to `handshake` has expired, else ""."""
    if not answer.certificate:
        return ""
    end = x509.load_der_x509_certificate(base64.b64decode(answer.certificate)).not_valid_after_utc
    return f"the HTTPS certificate of {route.host} expired on {end:%Y-%m-%d %H:%M} UTC; renew it" if end < now else ""
