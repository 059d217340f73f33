"""When a cluster's certificates end: those that its machines use, and those on this computer."""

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
from core.machines.steps import Unknown
from core.support.errors import Trouble

_SCRIPT = TEMPLATES.joinpath("certificates.sh").read_text(encoding="utf-8")
_PATIENCE = 6.0
"""Seconds after which a machine counts as silent; its certificates on this computer are then looked at instead."""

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
    def holds(self) -> bool:
        return self.starts <= self.clock < self.ends


def first_to_expire(found: Iterable[Validity]) -> Validity | None:
    """The certificate that ends first, or that is not valid already; None if there are no certificates."""
    return min(found, key=lambda one: (one.holds, one.ends), default=None)


def expires_soon(one: Validity, now: float) -> bool:
    """Whether a run renews this certificate; one that is only refused by a wrong clock stays."""
    return one.ends - now < RENEW_BEFORE.total_seconds()


async def observe_certificates(context: ClusterContext) -> list[Validity]:
    """The certificates of every machine as the machine has them; for silent machines, as this computer has them."""
    layout = context.blueprint.layout
    found = await asyncio.gather(*(_of_node(context, node) for node in (*layout.nodes, *layout.leaving)))
    shared = [*AUTHORITIES, *(leaf.file for leaf in cluster_leaves())]
    return [*_at_home(context.blueprint.pki, shared), *(one for part in found for one in part)]


def certificates_condition(
    found: Sequence[Validity], environment: str, now: float, unfinished: Sequence[str] = ()
) -> ConditionStatus:
    """Whether all certificates are valid, with the first date on which one ends and, when it is near, what to do.

    `unfinished` are exchanges of keys that were interrupted.
    """
    first = first_to_expire(found)
    if first is None:
        return ConditionStatus("CertificatesValid", "False", "NotIssued", "no certificate was issued yet")
    date = f"{datetime.fromtimestamp(first.ends, UTC):%Y-%m-%d}"
    command = f"gondolier rotate {environment} authorities"
    cure = f"run `gondolier deploy {environment}` or `gondolier maintain {environment}`"
    cure = f"run `{command}`" if first.authority else cure
    if not first.holds and first.starts <= now < first.ends:
        clock = f"{datetime.fromtimestamp(first.clock, UTC):%Y-%m-%d %H:%M} UTC"
        message = f"{first.name} is not valid at the time that this machine's clock shows, {clock}: set up NTP there"
        return ConditionStatus("CertificatesValid", "False", "WrongClock", message)
    if not first.holds:
        return ConditionStatus("CertificatesValid", "False", "Expired", f"{first.name} expired on {date}: {cure}")
    days = int((first.ends - now) // 86400)
    if expires_soon(first, now):
        message = f"{first.name} ends on {date}, in {days} days: {cure}"
        return ConditionStatus("CertificatesValid", "True", "EndingSoon", message)
    message = f"the first certificate ends on {date}"
    if unfinished:
        commands = " and ".join(f"`gondolier rotate {environment} {what}`" for what in unfinished)
        message = f"{message}; an exchange of keys is not finished: run {commands}"
        return ConditionStatus("CertificatesValid", "True", "ExchangeUnfinished", message)
    return ConditionStatus("CertificatesValid", "True", "Valid", message)


async def _of_node(context: ClusterContext, node: Node) -> list[Validity]:
    if context.exists(node):
        try:
            async with asyncio.timeout(_PATIENCE):
                said = (await (await context.connect(node)).run(_SCRIPT)).stdout
            return list(read_certificates(said.encode(), node.name))
        except (Trouble, OSError, TimeoutError):
            # Other conditions tell of silent machines.
            pass
    try:
        leaves = node_leaves(context.blueprint, node)
    except Unknown:
        return []
    return _at_home(context.blueprint.pki, [leaf.file for leaf in leaves])


def read_certificates(said: bytes, machine: str) -> Iterator[Validity]:
    """The certificates in the output of `certificates.sh`."""
    clock, _, text = said.partition(b"\n")
    embedded = (base64.b64decode(data) for data in _EMBEDDED.findall(text))
    for pem in _PEM.findall(b"\n".join([text, *embedded])):
        if not _is_bridge(certificate := x509.load_pem_x509_certificate(pem)):
            yield _validity(certificate, f" on {machine}", float(clock))


def _at_home(pki: Pki, names: Iterable[str]) -> list[Validity]:
    paths = [path for name in names if (path := pki.directory / f"{name}.crt").exists()]
    found = [one for path in paths for one in x509.load_pem_x509_certificates(path.read_bytes())]
    return [_validity(one, "", time.time()) for one in found if not _is_bridge(one)]


def _is_bridge(certificate: x509.Certificate) -> bool:
    """Whether this is an authority's certificate by a former one, which nobody needs once it has ended."""
    constraints = certificate.extensions.get_extension_for_class(x509.BasicConstraints).value
    return constraints.ca and certificate.subject != certificate.issuer


def _validity(certificate: x509.Certificate, place: str, clock: float) -> Validity:
    name = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value
    authority = certificate.subject == certificate.issuer
    return Validity(
        f"{'authority' if authority else 'certificate'} {name!s}{place}",
        certificate.not_valid_before_utc.timestamp(),
        certificate.not_valid_after_utc.timestamp(),
        clock,
        authority,
    )
