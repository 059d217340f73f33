"""Explains failed TLS authentication between this client and an API server, and how to fix it."""

from __future__ import annotations

from datetime import UTC, datetime

from core.kube.client.contexts import KubeContext, embedded_or_file
from core.kube.client.session import Session
from core.support.errors import Trouble

_NOT_YET, _EXPIRED = 9, 10
_NAME_MISMATCH = (62, 64)
"""Codes of OpenSSL (x509_vfy.h): X509_V_ERR_CERT_NOT_YET_VALID, CERT_HAS_EXPIRED, HOSTNAME_MISMATCH and
IP_ADDRESS_MISMATCH; all other codes concern the issuer."""

_DEPLOY = "deploy the environment (`gondolier deploy`) to renew it"
_RENEW = "the cluster's administrator has to renew it"
_ISSUER = (
    "the kubeconfig is for another cluster, or another home directory deployed this one, or the connection is "
    "intercepted"
)
_FOREIGN_ISSUER = (
    "`certificate-authority` in the kubeconfig is that of another cluster, or the connection is intercepted"
)
_FOREIGN_NAME = "use an address that it contains, or name one of them as `tls-server-name` in the kubeconfig"


def certificate_error(error: Exception, session: Session, where: str) -> Trouble:
    """The error for a certificate of an API server that was rejected."""
    code, reason = getattr(error, "verify_code", 0), getattr(error, "verify_message", "") or str(error)
    if code == _EXPIRED:
        return Trouble(f"the API server's certificate has expired ({_clock()})", where=where, fix=_renewal(session))
    if code == _NOT_YET:
        message = f"the API server's certificate is not valid yet ({_clock()})"
        return Trouble(message, where=where, fix="correct the clock of this machine, or of the machine that issued it")
    if code in _NAME_MISMATCH:
        message = f"the API server's certificate is not valid for this address: {reason.rstrip('.')}"
        fix = "deploy the environment to issue one for the current addresses"
        return Trouble(message, where=where, fix=_FOREIGN_NAME if _is_foreign(session) else fix)
    return Trouble(
        f"the API server's certificate is signed by an unknown authority: {reason}",
        where=where,
        fix=_FOREIGN_ISSUER if _is_foreign(session) else _ISSUER,
    )


def expired_certificate(session: Session, where: str) -> Trouble | None:
    """The error if the client certificate has expired, because the API server only answers "Unauthorized"."""
    from cryptography import x509

    try:
        certificate = x509.load_pem_x509_certificate(embedded_or_file(session.context.user, "client-certificate"))
    except ValueError:
        return None
    if certificate.not_valid_after_utc > datetime.now(UTC):
        return None
    end = f"{certificate.not_valid_after_utc:%Y-%m-%d %H:%M} UTC"
    return Trouble(
        f"the client certificate in the kubeconfig expired on {end} ({_clock()})", where=where, fix=_renewal(session)
    )


def _is_foreign(session: Session) -> bool:
    """Whether the cluster is from a kubeconfig of the user, so that no deployment can fix it."""
    return isinstance(session.kubeconfig, KubeContext)


def _renewal(session: Session) -> str:
    return _RENEW if _is_foreign(session) else _DEPLOY


def _clock() -> str:
    return f"this machine's clock says {datetime.now(UTC):%Y-%m-%d %H:%M} UTC"
