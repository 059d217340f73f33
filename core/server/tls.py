"""The server's certificate: its own, which clients pin, or the administrator's, which is loaded again when renewed."""

from __future__ import annotations

import hashlib
import ipaddress
import logging
import socket
import ssl
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from core.api.access import PINNED_NAME
from core.server.settings import ServerSettings
from core.store.home import expand_path
from core.store.keys import write_private
from core.support.errors import Refusal

_LIFE = timedelta(days=3650)

_log = logging.getLogger(__name__)


class Certificate:
    """The TLS context of a running server; `names` are further hosts for a new certificate of its own."""

    def __init__(self, directory: Path, settings: ServerSettings, names: tuple[str, ...] = ()) -> None:
        """Raises `Refusal` if the certificate cannot be used."""
        self._directory = directory
        if settings.certificate is None and not (directory / "server.crt").exists():
            _create(directory, names)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._stamp = self._stamp_of(settings)
        _load(self.context, *self._files(settings))

    def reload(self, settings: ServerSettings) -> None:
        """Use the files for new connections if they have changed, and if they fit each other."""
        if (stamp := self._stamp_of(settings)) == self._stamp:
            return
        self._stamp = stamp
        try:
            # A load that fails half-way would leave the context with a certificate but no key.
            for context in (ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), self.context):
                _load(context, *self._files(settings))
        except Refusal as refusal:
            _log.warning("%s; the former certificate is still used", refusal)
        else:
            _log.info("the certificate has changed")

    def _files(self, settings: ServerSettings) -> tuple[Path, Path]:
        if settings.certificate and settings.key:
            return expand_path(settings.certificate), expand_path(settings.key)
        return self._directory / "server.crt", self._directory / "server.key"

    def _stamp_of(self, settings: ServerSettings) -> object:
        try:
            return [(file, file.stat().st_mtime_ns) for file in self._files(settings)]
        except OSError as error:
            return str(error)


def own_fingerprint(directory: Path) -> str:
    """The fingerprint of the server's own certificate."""
    encoded = ssl.PEM_cert_to_DER_cert((directory / "server.crt").read_text(encoding="ascii"))
    return f"sha256:{hashlib.sha256(encoded).hexdigest()}"


def _load(context: ssl.SSLContext, certificate: Path, key: Path) -> None:
    try:
        # Without a password, OpenSSL would ask on the terminal for that of an encrypted key.
        context.load_cert_chain(certificate, key, password="")
    except OSError as error:
        fix = f"it needs a PEM file, and its unencrypted key in {key}"
        raise Refusal(f"the certificate cannot be used: {error.strerror}", where=str(certificate), fix=fix) from None


def _create(directory: Path, names: tuple[str, ...]) -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    pem, pkcs8 = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    write_private(directory / "server.key", key.private_bytes(pem, pkcs8, serialization.NoEncryption()))
    hosts = dict.fromkeys((PINNED_NAME, socket.gethostname(), "localhost", "127.0.0.1", "::1", *names))
    write_private(directory / "server.crt", _self_signed(key, list(map(_general_name, hosts))).public_bytes(pem))


def _self_signed(key: ec.EllipticCurvePrivateKey, hosts: list[x509.GeneralName]) -> x509.Certificate:
    """It is no authority, so that a client which trusts it trusts nothing else through it."""
    name, now = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, PINNED_NAME)]), datetime.now(UTC)
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), x509.random_serial_number(), now - timedelta(days=1), now + _LIFE
    )
    return (
        builder.add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .add_extension(x509.SubjectAlternativeName(hosts), critical=False)
        .sign(key, hashes.SHA256())
    )


def _general_name(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host.encode("idna").decode())
