"""The condition for the certificates of host names, based on the ACME agents' reports. It is not part of `Ready`."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import datetime

from core.api.health import HOST_CERTIFICATES_VALID
from core.api.status import ConditionStatus
from core.cluster.agent.gondolier_acme.schedule import Status, problem_of, statuses_in
from core.cluster.agent.gondolier_acme.settings import CONFIG_MAP, LEASE, NAME, PORT
from core.cluster.context import ClusterContext
from core.cluster.daemons.acme import account_name
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.model.schema.duties import Acme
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

    status: Status
    reason: str
    text: str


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
    hosts = json.loads(data["hosts"])
    return {host: judge(host, statuses.get(host, Status(account)), addresses, time.time()) for host in hosts}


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


def judge(host: str, status: Status, addresses: Collection[str], now: float) -> Finding:
    """Turn an agent's status of a host name into a finding for the user; `addresses` are the gateways' public ones."""
    tense = "expired on" if status.ends <= now else "is valid until"
    fact = f"the certificate {tense} {_date(status.ends)}" if status.ends else "no certificate yet"
    text = ": ".join(filter(None, (host, fact, _cause(host, status, addresses))))
    return Finding(status, problem_of(status, now), redact(clean_line(text)))


def _cause(host: str, status: Status, addresses: Collection[str]) -> str:
    records = ", ".join(dns_record(host, address) for address in sorted(addresses))
    records = f"the DNS record{'s' if len(addresses) > 1 else ''} {records}"
    strays = f"the name leads to {', '.join(status.strays)}; set {records}; " if status.strays else ""
    retry = f"; the next attempt is at {_date(status.retry)}" if status.retry else ""
    return {
        "Pending": f"{NAME} on the control planes has not reported on it",
        "Unresolved": f"the name does not resolve; create {records}, and the certificate follows by itself",
        "NoRoute": f"challenges do not get from the gateways' port 80 to the control planes' port {PORT}",
        "Ordering": "asking the authority",
        "Failed": f"{strays}{status.error}{retry}",
        "Foreign": f"the Secret {host} is your own and is not renewed; delete it to have a certificate ordered",
    }.get(status.state, "")


def dns_record(host: str, address: str) -> str:
    """Describe the A record that a host name needs.

    An inventory may know a gateway only by a name or an IPv6 address.
    """
    is_ipv4 = address.replace(".", "").isdecimal()
    return f"`{host}. A {address}`" if is_ipv4 else f"`{host}. A` with the IPv4 address of {address}"


def _date(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(seconds))
