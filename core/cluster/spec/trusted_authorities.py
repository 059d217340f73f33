"""Reads certificates from files named by the user; nothing else in such a file reaches a machine."""

from __future__ import annotations

import re
import ssl
from contextlib import suppress
from datetime import UTC, datetime
from urllib.parse import urlsplit

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from core.model.parsing.encoding import EncodingError, decode_stored
from core.model.schema.registry import Registry
from core.store.surroundings import read_named_file
from core.support.errors import Refusal

_BLOCK = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)
_DER = b"\x30\x82"
"""First bytes of a DER certificate: a sequence whose length takes two bytes."""


def read_authorities(file: str, owner: str = "the registry") -> bytes:
    """The certificates of `owner` in a file, as PEM; private keys and comments are left out.

    Any certificate is accepted, because a registry's own certificate works as well as its authority's: Go trusts every
    valid certificate among the roots (crypto/x509, `Certificate.Verify`).

    Raises:
        Refusal: the file has no certificate, one is damaged, or all have expired.
    """
    try:
        data = read_named_file(file)
    except OSError as error:
        fix = "put the file there, or correct the path in the document"
        raise Refusal(f"cannot read {owner}'s CA file: {error.strerror}", where=file, fix=fix) from error
    try:
        certificates = _parse_certificates(data)
    except ValueError:
        raise Refusal("contains a damaged certificate", where=file, fix="save the complete file again") from None
    if not certificates:
        fix = f"name a PEM file with {owner}'s certificate authority"
        raise Refusal(f"contains no certificate: {_describe_content(data)}", where=file, fix=fix)
    _refuse_expired(certificates, file, owner)
    return b"".join(certificate.public_bytes(Encoding.PEM) for certificate in certificates)


def authority_host(registry: Registry) -> str:
    """The server that the registry's `ca` belongs to: the registry, or the mirror if no registry host is set."""
    return registry.host or urlsplit(registry.mirror or "").netloc


def url_matches_host(url: str, host: str) -> bool:
    """Whether a URL points to this host, or host:port, over TLS."""
    parts, named = urlsplit(url), urlsplit(f"https://{host}")
    return parts.scheme == "https" and (parts.hostname, parts.port or 443) == (named.hostname, named.port or 443)


def _parse_certificates(data: bytes) -> list[x509.Certificate]:
    if data.startswith(_DER):
        with suppress(ValueError):
            return [x509.load_der_x509_certificate(data)]
    blocks = _BLOCK.findall(_text(data))
    return [x509.load_der_x509_certificate(ssl.PEM_cert_to_DER_cert(block)) for block in blocks]


def _text(data: bytes) -> str:
    try:
        return decode_stored(data)
    except EncodingError:
        # PEM is ASCII, whatever the encoding of the comments around it.
        return data.decode("ascii", "replace")


def _describe_content(data: bytes) -> str:
    text = _text(data).strip()
    if not text:
        return "the file is empty"
    if text.startswith("<"):
        return "the file is a web page"
    return "the file holds a private key" if "PRIVATE KEY-----" in text else "the file is neither PEM nor DER"


def _refuse_expired(certificates: list[x509.Certificate], file: str, owner: str) -> None:
    """Raise `Refusal` if all have expired; a few expired certificates are common in bundles and harmless."""
    last = max(certificate.not_valid_after_utc for certificate in certificates)
    if last < datetime.now(UTC):
        single = len(certificates) == 1
        message = f"the certificate expired on {last:%Y-%m-%d}" if single else "all certificates have expired"
        raise Refusal(message, where=file, fix=f"get {owner}'s new CA certificate and name its file")
