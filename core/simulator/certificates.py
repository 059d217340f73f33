"""Checks certificates as TLS does: valid now, and issued by a trusted authority, directly or through the sent chain."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from cryptography.x509 import Certificate


def is_trusted(chain: bytes, authorities: bytes, now: float) -> bool:
    """Whether a peer that trusts these authorities accepts a certificate chain, leaf first (all PEM)."""
    periods = _validity_periods(chain, authorities)
    return any(starts <= now < ends for starts, ends in periods)


@lru_cache(maxsize=4096)
def _validity_periods(chain: bytes, authorities: bytes) -> tuple[tuple[float, float], ...]:
    """The validity period of each certification path to a trusted authority."""
    from cryptography import x509

    try:
        leaf, *intermediates = x509.load_pem_x509_certificates(chain)
        trusted = x509.load_pem_x509_certificates(authorities)
    except ValueError:
        return ()
    paths = [[leaf, root] for root in trusted if _is_issued_by(leaf, root)]
    paths += [
        [leaf, intermediate, root]
        for intermediate in intermediates
        for root in trusted
        if _is_issued_by(leaf, intermediate) and _is_issued_by(intermediate, root)
    ]
    return tuple(
        (
            max(certificate.not_valid_before_utc.timestamp() for certificate in path),
            min(certificate.not_valid_after_utc.timestamp() for certificate in path),
        )
        for path in paths
    )


def _is_issued_by(certificate: Certificate, authority: Certificate) -> bool:
    from cryptography.exceptions import InvalidSignature

    try:
        certificate.verify_directly_issued_by(authority)
    except (ValueError, TypeError, InvalidSignature):
        return False
    return True
