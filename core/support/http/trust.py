"""The certificate authorities that this computer trusts."""

from __future__ import annotations

import ssl
from pathlib import Path


def client_tls(*, cafile: str | Path | None = None, cadata: str | None = None) -> ssl.SSLContext:
    """A client's context that trusts only the given authority, or without one the operating system's.

    Python's own store is empty in python.org's build for macOS.
    """
    if cafile or cadata:
        return ssl.create_default_context(cafile=cafile or None, cadata=cadata or None)
    import truststore

    return truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
