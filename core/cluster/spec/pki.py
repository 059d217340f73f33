"""Creates and reads a cluster's certificates, signed by the same three authorities as with kubeadm.

All files are kept in one directory on the user's computer, keys with mode 0600. Source of names and uses:
kubernetes.io, "PKI certificates and requirements".
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from core.store.keys import read_private, write_private
from core.support.errors import Refusal

BACKDATED = timedelta(minutes=10)
"""Certificates are valid from this much earlier, so that machines with a slow clock accept them."""

LEAF_LIFE = timedelta(days=365)
AUTHORITY_LIFE = timedelta(days=3650)

RENEW_BEFORE = timedelta(days=90)
"""The remaining validity below which a run renews a leaf certificate."""

_BRIDGE = ".bridge.crt"
_KEYS = re.compile(rb"-----BEGIN PRIVATE KEY-----.+?-----END PRIVATE KEY-----\n?", re.DOTALL)

_USES = {"server": ExtendedKeyUsageOID.SERVER_AUTH, "client": ExtendedKeyUsageOID.CLIENT_AUTH}


@dataclass(frozen=True, slots=True)
class Pair:
    """A certificate and its private key, both PEM."""

    certificate: bytes
    key: bytes


@dataclass(frozen=True, slots=True)
class Leaf:
    """The spec of a certificate. `names` are its subject alternative names, both DNS names and addresses."""

    file: str
    authority: str
    common_name: str
    organization: str = ""
    uses: tuple[str, ...] = ("client",)
    names: tuple[str, ...] = ()


class Pki:
    """The authorities and leaf certificates of one cluster, kept in `directory`.

    `pair` and `authority` only read; `make_authority` and `issue` write.
    """

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def has_authority(self, name: str) -> bool:
        return (self.directory / f"{name}.key").exists() and (self.directory / f"{name}.crt").exists()

    def make_authority(self, name: str, common_name: str) -> None:
        """Create an authority; an existing one is kept, because replacing it would invalidate all it has signed."""
        if self.has_authority(name):
            return
        key = ec.generate_private_key(ec.SECP256R1())
        subject = _name(common_name, "")
        self._write(name, Pair(_certificate_pem(_sign_authority(subject, key, subject, key)), _pem(key)))

    def generations(self, name: str) -> list[int]:
        """The numbers of the authorities that are accepted; the first one issues."""
        return [generation_of(authority) for authority in self._authorities(name)]

    def add_successor(self, name: str, common_name: str) -> None:
        """Create an authority's successor, to be accepted beside it."""
        current = self._authorities(name)[0]
        signer, key = self._signer(name, current), ec.generate_private_key(ec.SECP256R1())
        subject = _name(f"{common_name}-{generation_of(current) + 1}", "")
        bridge = _sign_authority(subject, key, current.subject, signer)
        write_private(self.directory / f"{name}{_BRIDGE}", _certificate_pem(bridge))
        write_private(self.directory / f"{name}.key", _pem(signer) + _pem(key))
        # The last write: until then, nothing has changed.
        successor = _sign_authority(subject, key, subject, key)
        write_private(self.directory / f"{name}.crt", _certificate_pem(current) + _certificate_pem(successor))

    def keep_authorities(
        self, name: str, choose: Callable[[Sequence[x509.Certificate]], Sequence[x509.Certificate]]
    ) -> None:
        """Keep the chosen authorities in their order, and delete the keys of the others."""
        chosen = choose(self._authorities(name))
        keys = [self._signer(name, certificate) for certificate in chosen]
        write_private(self.directory / f"{name}.crt", b"".join(map(_certificate_pem, chosen)))
        write_private(self.directory / f"{name}.key", b"".join(map(_pem, keys)))

    def _authorities(self, name: str) -> list[x509.Certificate]:
        return x509.load_pem_x509_certificates(self.authority(name))

    def _signer(self, name: str, certificate: x509.Certificate) -> ec.EllipticCurvePrivateKey:
        """The private key of an authority; during a rotation, the file also has its successor's."""
        for text in _KEYS.findall((self.directory / f"{name}.key").read_bytes()):
            key = serialization.load_pem_private_key(text, None)
            if isinstance(key, ec.EllipticCurvePrivateKey) and key.public_key() == certificate.public_key():
                return key
        raise Refusal("the key does not belong to the certificate", where=str(self.directory / f"{name}.key"))

    def authority(self, name: str) -> bytes:
        """The authority's certificate, PEM; during a rotation, followed by the other one's.

        Raises:
            FileNotFoundError: it was never created.
        """
        return (self.directory / f"{name}.crt").read_bytes()

    def pair(self, file: str) -> Pair:
        """An issued certificate with its key. Raises FileNotFoundError if it was never issued."""
        path = self.directory / file
        return Pair(path.with_suffix(".crt").read_bytes(), path.with_suffix(".key").read_bytes())

    def is_current(self, leaf: Leaf) -> bool:
        """Whether the leaf on disk matches its spec, is signed by the current authority, and does not expire soon."""
        return not self.reason_to_issue(leaf)

    def reason_to_issue(self, leaf: Leaf) -> str:
        """Why the leaf must be issued or renewed; empty if the one on disk is current."""
        try:
            certificate = x509.load_pem_x509_certificate(self.pair(leaf.file).certificate)
            authority = x509.load_pem_x509_certificate(self.authority(leaf.authority))
        except FileNotFoundError:
            return "it was not issued yet"
        except ValueError:
            return "it is damaged"
        try:
            certificate.verify_directly_issued_by(authority)
        except (ValueError, TypeError, InvalidSignature):
            return "another authority issued it"
        if certificate.not_valid_after_utc - datetime.now(UTC) <= RENEW_BEFORE:
            return f"the old one expires on {certificate.not_valid_after_utc:%Y-%m-%d}"
        same_subject = certificate.subject == _name(leaf.common_name, leaf.organization)
        return (
            "" if same_subject and _names_of(certificate) == frozenset(leaf.names) else "its names or addresses changed"
        )

    def issue(self, leaf: Leaf) -> None:
        """Issue the leaf certificate with a new key."""
        self._write(leaf.file, self.sign(leaf))

    def sign(self, leaf: Leaf) -> Pair:
        """A new certificate and key that are not written anywhere."""
        authority = x509.load_pem_x509_certificate(self.authority(leaf.authority))
        signer = self._signer(leaf.authority, authority)
        key = ec.generate_private_key(ec.SECP256R1())
        builder = (
            _builder(_name(leaf.common_name, leaf.organization), authority.subject, key, LEAF_LIFE)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(_key_usage(authority=False), critical=True)
            .add_extension(x509.ExtendedKeyUsage([_USES[use] for use in leaf.uses]), critical=False)
            .add_extension(
                x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()),
                critical=False,
            )
        )
        if leaf.names:
            builder = builder.add_extension(
                x509.SubjectAlternativeName([_general_name(name) for name in leaf.names]), critical=False
            )
        certificate = _certificate_pem(builder.sign(signer, hashes.SHA256()))
        return Pair(certificate + self._bridge(leaf.authority, authority), _pem(key))

    def _bridge(self, name: str, authority: x509.Certificate) -> bytes:
        """The authority's certificate cross-signed by its predecessor; empty for the first authority.

        Sent with each certificate, it lets clients that trust only the former authority accept the new one, such as
        pods that have read it when they started.
        """
        bridge = read_private(self.directory / f"{name}{_BRIDGE}") or b""
        is_for_authority = bridge and x509.load_pem_x509_certificate(bridge).subject == authority.subject
        return bridge if is_for_authority else b""

    def make_signing_pair(self, name: str) -> None:
        """Create a key pair without certificate, for service account tokens; an existing one is kept."""
        if (self.directory / f"{name}.key").exists():
            return
        key = ec.generate_private_key(ec.SECP256R1())
        public = key.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        write_private(self.directory / f"{name}.pub", public)
        write_private(self.directory / f"{name}.key", _pem(key))

    def secret(self, name: str) -> bytes:
        """A secret kept in the same directory. Raises FileNotFoundError if it was never created."""
        return (self.directory / name).read_bytes()

    def make_secret(self, name: str, content: bytes) -> None:
        """Save a secret; an existing one is kept unchanged."""
        if not (self.directory / name).exists():
            write_private(self.directory / name, content)

    def _write(self, file: str, pair: Pair) -> None:
        path = self.directory / file
        # A crash between the two writes must not leave a pair that does not match, and `is_current` checks only the
        # certificate: so remove the old one before writing the new key.
        path.with_suffix(".crt").unlink(missing_ok=True)
        write_private(path.with_suffix(".key"), pair.key)
        write_private(path.with_suffix(".crt"), pair.certificate)


def _sign_authority(
    subject: x509.Name, key: ec.EllipticCurvePrivateKey, issuer: x509.Name, signer: ec.EllipticCurvePrivateKey
) -> x509.Certificate:
    """An authority's certificate, signed by itself or by another one."""
    return (
        _builder(subject, issuer, key, AUTHORITY_LIFE)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .add_extension(_key_usage(authority=True), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False)
        .sign(signer, hashes.SHA256())
    )


def generation_of(authority: x509.Certificate) -> int:
    """The number at the end of an authority's name; the first one has none."""
    name = str(authority.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value)
    number = name.rpartition("-")[2]
    return int(number) if number.isdecimal() else 1


def _builder(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePrivateKey, life: timedelta
) -> x509.CertificateBuilder:
    now = datetime.now(UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - BACKDATED)
        .not_valid_after(now + life)
    )


def _key_usage(*, authority: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=True,
        key_encipherment=not authority,
        key_cert_sign=authority,
        crl_sign=authority,
        content_commitment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _name(common_name: str, organization: str) -> x509.Name:
    parts = [x509.NameAttribute(NameOID.COMMON_NAME, common_name)]
    if organization:
        parts.insert(0, x509.NameAttribute(NameOID.ORGANIZATION_NAME, organization))
    return x509.Name(parts)


def _general_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def _names_of(certificate: x509.Certificate) -> frozenset[str]:
    try:
        alternative_names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return frozenset()
    addresses: Sequence[object] = alternative_names.get_values_for_type(x509.IPAddress)
    return frozenset(alternative_names.get_values_for_type(x509.DNSName)) | {str(address) for address in addresses}


def _certificate_pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _pem(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
