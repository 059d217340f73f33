"""Self-signed certificates of a registry."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID

_KEY = ec.generate_private_key(ec.SECP256R1())
PRIVATE_KEY = _KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def certificate(days: int = 30, *, authority: bool = True, encoding: Encoding = Encoding.PEM) -> bytes:
    """A self-signed certificate that expires in this many days."""
    name, now = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "registry.example.org")]), datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, _KEY.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(now - timedelta(days=90)).not_valid_after(now + timedelta(days=days))
    builder = builder.add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
    return builder.sign(_KEY, hashes.SHA256()).public_bytes(encoding)
