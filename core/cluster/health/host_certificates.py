"""The condition for the certificates of host names, based on the ACME agents' reports. It is not part of `Ready`."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime

from core.agent.certificates.schedule import RATE_LIMITED, CertificateStatus, problem_of, statuses_in
from core.agent.certificates.settings import CONFIG_MAP, LEASE, NAME, PORT
from core.agent.common.probe import concrete_name
from core.api.health import HOST_CERTIFICATES_VALID
from core.api.status import ConditionStatus
from core.cluster.context import ClusterContext
from core.cluster.daemons.acme import account_name
from core.cluster.dns_records import dns_records, gateways_ipv6
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.model.checks.acme import is_lets_encrypt
from core.model.schema.duties import Acme
from core.model.schema.strings import is_private_address
from core.support.cleaning import clean_line
from core.support.errors import Trouble, Unknown
from core.support.redact import redact

TYPE = HOST_CERTIFICATES_VALID

_SILENCE = 600
"""The seconds without a lease renewal after which no agent counts as running.

This is far longer than an order takes, because clocks may differ.
"""


@dataclass(frozen=True, slots=True)
class Finding:
    """The assessment of one host name's certificate; `reason` is empty if all is well."""

    status: CertificateStatus
    reason: str
    text: str


@dataclass(frozen=True, slots=True)
class Gateways:
    """The gateways' public `addresses`, and those for AAAA records. `from_internet` is where challenges come from."""

    addresses: Collection[str]
    ipv6: Collection[str] = ()
    from_internet: bool = False

    @property
    def is_private(self) -> bool:
        return bool(self.addresses) and all(map(is_private_address, self.addresses))


async def host_certificate_conditions(context: ClusterContext) -> tuple[ConditionStatus, ...]:
    """The condition `HostCertificatesValid`, or nothing for a cluster without `acme`."""
    if (acme := context.blueprint.cluster.acme) is None or not context.api_exists:
        return ()
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            findings, lease = await observe_hosts(context, acme), await (await context.api()).get(LEASE)
    except (Trouble, OSError, Unknown, ValueError, KeyError, TypeError) as error:
        return (ConditionStatus(TYPE, "Unknown", "CannotLook", str(error) or "no answer"),)
    renewed = (lease or {}).get("spec", {}).get("renewTime")
    is_running = bool(renewed) and time.time() - datetime.fromisoformat(renewed).timestamp() < _SILENCE
    return (hosts_condition(findings, context.environment, is_running=is_running),)


async def observe_hosts(context: ClusterContext, acme: Acme) -> dict[str, Finding]:
    """A finding for each host name that the agents were given."""
    if (live := await (await context.api()).get(CONFIG_MAP)) is None:
        return {}
    data, account = live["data"], account_name(acme)
    statuses, addresses = statuses_in(data, account), {*json.loads(data["gateways"]).values()}
    gateways = Gateways(addresses, gateways_ipv6(context), is_lets_encrypt(acme.directory) and not acme.dns)
    hosts = json.loads(data["hosts"])
    return {host: judge(host, statuses.get(host, CertificateStatus(account)), gateways, time.time()) for host in hosts}


def hosts_condition(findings: Mapping[str, Finding], environment: str, *, is_running: bool) -> ConditionStatus:
    """Combine the findings into one condition.

    Its message lists the problems or, without any, the certificate that expires first and those with remarks.
    """
    ordered = sorted(findings.values(), key=lambda finding: finding.status.ends)
    problems = [(finding.reason, finding.text) for finding in ordered if finding.reason]
    if not is_running:
        problems.insert(0, ("NoAgent", f"no control plane runs {NAME}; `gondolier deploy {environment}` starts it"))
    if problems:
        # Browsers refuse an expired certificate, so that decides the health.
        problems.sort(key=lambda problem: problem[0] != "Expired")
        return ConditionStatus(TYPE, "False", problems[0][0], "; ".join(text for _, text in problems))
    shown = [*ordered[:1], *(finding for finding in ordered[1:] if finding.status.state != "Issued")]
    return ConditionStatus(
        TYPE, "True", "Valid", "; ".join(finding.text for finding in shown) or "no host name needs one"
    )


def judge(host: str, status: CertificateStatus, gateways: Gateways, now: float) -> Finding:
    """Turn an agent's status of a host name into a finding for the user."""
    tense = "expired on" if status.ends <= now else "is valid until"
    fact = f"the certificate {tense} {_date(status.ends)}" if status.ends else "no certificate yet"
    text = ": ".join(filter(None, (host, fact, _cause(host, status, gateways))))
    return Finding(status, problem_of(status, now), redact(clean_line(text)))


def _cause(host: str, status: CertificateStatus, gateways: Gateways) -> str:
    records = _router(gateways) if gateways.is_private and gateways.from_internet else _records(host, gateways)
    return {
        "Pending": f"{NAME} on the control planes has not reported on it",
        "Unresolved": f"the name does not resolve; create {records}, and the certificate follows by itself",
        "NoRoute": f"challenges do not get from the gateways' port 80 to the control planes' port {PORT}",
        "Ordering": "asking the authority",
        "Failed": "; ".join(_failure(host, status, gateways)),
        "Foreign": f"the Secret {concrete_name(host)} is your own and is not renewed; "
        "delete it to have a certificate ordered",
    }.get(status.state, "")


def _failure(host: str, status: CertificateStatus, gateways: Gateways) -> Iterator[str]:
    if RATE_LIMITED in status.error:
        yield f"the authority's rate limit is reached: {status.error.partition(RATE_LIMITED)[2].lstrip(' :')}"
    else:
        yield from (*_advice_on_ipv4(host, status, gateways), *_advice_on_ipv6(host, status, gateways), status.error)
    if status.retry:
        sooner = ", or with a deployment" if status.strays and RATE_LIMITED not in status.error else ""
        yield f"the next attempt is at {_date(status.retry)}{sooner}"


def _advice_on_ipv4(host: str, status: CertificateStatus, gateways: Gateways) -> Iterator[str]:
    """A router that does not loop back cannot be told from a stranger's address."""
    strays = [address for address in status.strays if ":" not in address]
    if gateways.is_private and not all(map(is_private_address, strays)):
        forwarding = f"have it forward ports 80 and 443 to {min(gateways.addresses)}"
        yield f"the name leads to {', '.join(strays)}; if that is your router, {forwarding}, or set `acme.dns`"
        if not gateways.from_internet:
            yield f"if not, set {_records(host, gateways)}"
    elif gateways.is_private and gateways.from_internet:
        yield f"the authority reaches no private address; set `acme.dns`, or {_router(gateways)}"
    elif strays:
        yield f"the name leads to {', '.join(strays)}; set {_records(host, gateways)}"


def _advice_on_ipv6(host: str, status: CertificateStatus, gateways: Gateways) -> Iterator[str]:
    """Let's Encrypt tries IPv4 only if IPv6 has timed out (letsencrypt.org/docs/ipv6-support)."""
    if strays := [address for address in status.strays if ":" in address and address not in gateways.ipv6]:
        instead = f", or set {', '.join(dns_records(host, (), gateways.ipv6))}" if gateways.ipv6 else ""
        fact = f"its AAAA record leads to {', '.join(strays)}, where no gateway answers"
        yield f"{fact}, and the authority prefers IPv6; delete that record{instead}"


def _records(host: str, gateways: Gateways) -> str:
    records = dns_records(host, gateways.addresses, gateways.ipv6)
    return f"the DNS record{'s' if len(records) > 1 else ''} {', '.join(records)}"


def _router(gateways: Gateways) -> str:
    return f"an A record for the public address of a router that forwards ports 80 and 443 to {min(gateways.addresses)}"


def _date(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(seconds))
