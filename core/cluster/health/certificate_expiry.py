"""When a cluster's certificates expire, both on its machines and on this computer."""

from __future__ import annotations

import asyncio
import base64
import re
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from cryptography import x509
from cryptography.x509.oid import NameOID

from core.api.status import ConditionStatus
from core.cluster.context import ClusterContext
from core.cluster.spec.certificates import AUTHORITIES, cluster_leaves, node_leaves
from core.cluster.spec.layout import Node
from core.cluster.spec.pki import RENEW_BEFORE, Pki
from core.cluster.templates import TEMPLATES
from core.support.errors import Refusal, Trouble, Unknown
from core.support.spelling import counted

_SCRIPT = TEMPLATES.joinpath("certificates.sh").read_text(encoding="utf-8")
_SSH_TIMEOUT = 6.0
"""Seconds after which a machine counts as unreachable; the home's copies of its certificates are used then."""

_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----\n?", re.DOTALL)
_EMBEDDED = re.compile(rb"client-certificate-data: *(\S+)")


@dataclass(frozen=True, slots=True)
class Validity:
    """The validity of one certificate, in seconds since 1970; `clock` is the time where it is used."""

    name: str
    starts: float
    ends: float
    clock: float
    authority: bool = False

    @property
    def is_valid(self) -> bool:
        return self.starts <= self.clock < self.ends


def first_to_expire(certificates: Iterable[Validity]) -> Validity | None:
    """The certificate that expires first, or is already invalid; None if there are no certificates."""
    return min(certificates, key=lambda certificate: (certificate.is_valid, certificate.ends), default=None)


def expires_soon(certificate: Validity, now: float) -> bool:
    """Whether a run renews this certificate; one that is invalid only by a wrong clock is kept."""
    return certificate.ends - now < RENEW_BEFORE.total_seconds()


async def observe_certificates(context: ClusterContext) -> list[Validity]:
    """The certificates on every machine; for unreachable machines, the home's copies."""
    layout = context.blueprint.layout
    by_node = await asyncio.gather(*(_node_certificates(context, node) for node in (*layout.nodes, *layout.leaving)))
    shared = [*AUTHORITIES, *(leaf.file for leaf in cluster_leaves())]
    return [
        *_local_certificates(context.blueprint.pki, shared),
        *(certificate for certificates in by_node for certificate in certificates),
    ]


async def refuse_expired(context: ClusterContext, change: str) -> None:
    """Raise `Refusal` if certificates have expired.

    This guards a change that needs etcd before a run would renew them.
    """
    now = time.time()
    if any(each.ends <= now and not each.authority for each in await observe_certificates(context)):
        raise Refusal(
            f"{change} needs etcd, which does not answer: the cluster's certificates have expired",
            where=context.name,
            fix=f"renew them with `gondolier maintain {context.environment}`, then try again",
        )


def certificates_condition(
    certificates: Sequence[Validity], environment: str, now: float, unfinished: Sequence[str] = ()
) -> ConditionStatus:
    """Whether all certificates are valid, with the earliest expiry date and, if it is near, what to do.

    `unfinished` are key rotations that were interrupted.
    """
    first = first_to_expire(certificates)
    if first is None:
        return ConditionStatus("CertificatesValid", "False", "NotIssued", "no certificate was issued yet")
    date = f"{datetime.fromtimestamp(first.ends, UTC):%Y-%m-%d}"
    command = f"gondolier rotate {environment} authorities"
    fix = f"run `gondolier deploy {environment}` or `gondolier maintain {environment}`"
    fix = f"run `{command}`" if first.authority else fix
    if not first.is_valid and first.starts <= now < first.ends:
        clock = f"{datetime.fromtimestamp(first.clock, UTC):%Y-%m-%d %H:%M} UTC"
        message = f"{first.name} is not valid at the time that this machine's clock shows, {clock}: set up NTP there"
        return ConditionStatus("CertificatesValid", "False", "WrongClock", message)
    if not first.is_valid:
        return ConditionStatus("CertificatesValid", "False", "Expired", f"{first.name} expired on {date}: {fix}")
    days = int((first.ends - now) // 86400)
    if expires_soon(first, now):
        message = f"{first.name} expires on {date}, in {counted(days, 'day')}: {fix}"
        return ConditionStatus("CertificatesValid", "True", "EndingSoon", message)
    message = f"the first certificate expires on {date}"
    if unfinished:
        commands = " and ".join(f"`gondolier rotate {environment} {kind}`" for kind in unfinished)
        message = f"{message}; a key rotation is not finished: run {commands}"
        return ConditionStatus("CertificatesValid", "True", "ExchangeUnfinished", message)
    return ConditionStatus("CertificatesValid", "True", "Valid", message)


async def _node_certificates(context: ClusterContext, node: Node) -> list[Validity]:
    if context.exists(node):
        try:
            async with asyncio.timeout(_SSH_TIMEOUT):
                output = (await (await context.connect(node)).run(_SCRIPT)).stdout
            return list(read_certificates(output.encode(), node.name))
        except (Trouble, OSError, TimeoutError):
            # Other conditions report unreachable machines.
            pass
    try:
        leaves = node_leaves(context.blueprint, node)
    except Unknown:
        return []
    return _local_certificates(context.blueprint.pki, [leaf.file for leaf in leaves])


def read_certificates(output: bytes, machine: str) -> Iterator[Validity]:
    """The certificates in the output of `certificates.sh`."""
    clock, _, text = output.partition(b"\n")
    embedded = (base64.b64decode(data) for data in _EMBEDDED.findall(text))
    for pem in _PEM.findall(b"\n".join([text, *embedded])):
        if not _is_bridge(certificate := x509.load_pem_x509_certificate(pem)):
            yield _validity(certificate, f" on {machine}", float(clock))


def _local_certificates(pki: Pki, names: Iterable[str]) -> list[Validity]:
    paths = [path for name in names if (path := pki.directory / f"{name}.crt").exists()]
    certificates = [certificate for path in paths for certificate in x509.load_pem_x509_certificates(path.read_bytes())]
    return [_validity(certificate, "", time.time()) for certificate in certificates if not _is_bridge(certificate)]


def _is_bridge(certificate: x509.Certificate) -> bool:
    """Whether this is a CA certificate cross-signed by its predecessor, whose expiry does not matter."""
    constraints = certificate.extensions.get_extension_for_class(x509.BasicConstraints).value
    return constraints.ca and certificate.subject != certificate.issuer


def _validity(certificate: x509.Certificate, location: str, clock: float) -> Validity:
    name = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value
    authority = certificate.subject == certificate.issuer
    return Validity(
        f"{'authority' if authority else 'certificate'} {name!s}{location}",
        certificate.not_valid_before_utc.timestamp(),
        certificate.not_valid_after_utc.timestamp(),
        clock,
        authority,
    )
