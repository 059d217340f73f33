"""Checks certificates as TLS does: valid now, and issued by a trusted authority, directly or through the sent chain."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from cryptography.x509 import Certificate


def is_trusted(chain: bytes, authorities: bytes, now: float) -> bool:
    """Whether who has these authorities accepts a certificate, which others of its chain may follow (all PEM)."""
    spans = _spans(chain, authorities)
    return any(starts <= now < ends for starts, ends in spans)


@lru_cache(maxsize=4096)
def _spans(chain: bytes, authorities: bytes) -> tuple[tuple[float, float], ...]:
    """When the certificate is valid, for each way to a trusted authority."""
    from cryptography import x509

    try:
        leaf, *between = x509.load_pem_x509_certificates(chain)
        trusted = x509.load_pem_x509_certificates(authorities)
    except ValueError:
        return ()
    ways = [[leaf, root] for root in trusted if _issued(leaf, root)]
    ways += [
        [leaf, middle, root]
        for middle in between
        for root in trusted
        if _issued(leaf, middle) and _issued(middle, root)
    ]
    return tuple(
        (
            max(one.not_valid_before_utc.timestamp() for one in way),
            min(one.not_valid_after_utc.timestamp() for one in way),
        )
        for way in ways
    )


def _issued(certificate: Certificate, authority: Certificate) -> bool:
    from cryptography.exceptions import InvalidSignature

    try:
        certificate.verify_directly_issued_by(authority)
    except (ValueError, TypeError, InvalidSignature):
        return False
    return True
