"""Recognizes the contexts of a home's own clusters, and those among them that use the home's own login."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from core.api.objects import ClusterRef
from core.kube.client.contexts import KubeContext, embedded_or_file
from core.store.keys import keys_directory

_END = b"-----END CERTIFICATE-----"
_ADMINISTRATORS = ("admin.crt", "super-admin.crt")
_CERTIFICATE_LOGIN = frozenset({"client-certificate", "client-certificate-data", "client-key", "client-key-data"})


def own_clusters(home: Path, contexts: Iterable[KubeContext]) -> Mapping[str, ClusterRef]:
    """The clusters of environments by the names of the contexts that trust their authorities, former ones included."""
    files = (home / "keys").glob("*/clusters/*/*ca.crt")
    by_authority = {
        pem: ClusterRef(path.parts[-4], path.parts[-2]) for path in files for pem in _split(path.read_bytes())
    }
    if not by_authority:
        return {}
    return {
        context.name: by_authority[pem]
        for context in contexts
        for pem in _split(context.authority)
        if pem in by_authority
    }


def equivalent_clusters(home: Path, contexts: Iterable[KubeContext]) -> Mapping[str, ClusterRef]:
    """Like `own_clusters`, but only for the contexts that add nothing to their environment's cluster."""
    by_name = {context.name: context for context in contexts}
    clusters = own_clusters(home, by_name.values())
    return {name: ref for name, ref in clusters.items() if _is_same_login(home, by_name[name], ref)}


def _is_same_login(home: Path, context: KubeContext, cluster: ClusterRef) -> bool:
    """Whether a context shows what its environment shows: as the administrator, in all namespaces."""
    if context.namespace or not context.user.keys() <= _CERTIFICATE_LOGIN:
        return False
    directory = keys_directory(home, cluster.environment) / "clusters" / cluster.cluster
    admin_certificates = [path.read_bytes() for name in _ADMINISTRATORS if (path := directory / name).exists()]
    certificate = embedded_or_file(context.user, "client-certificate")
    # A renewed certificate is the same user; comparing the bytes first spares most starts the import below.
    return certificate in admin_certificates or _subject(certificate) in set(map(_subject, admin_certificates)) - {""}


def _subject(certificate: bytes) -> str:
    """The user and the groups in a certificate, "" if it is none."""
    from cryptography import x509

    try:
        return x509.load_pem_x509_certificate(certificate).subject.rfc4514_string()
    except ValueError:
        return ""


def _split(certificates: bytes) -> list[bytes]:
    """The certificates of a PEM text, one by one."""
    return [part.strip() for part in certificates.split(_END) if part.strip()]
