"""The status of a host name, and when lego may run for it; no I/O.

Let's Encrypt allows five failed validations of a name in an hour, and pauses a name that keeps failing more than once
a day (letsencrypt.org/docs/rate-limits).
"""

from __future__ import annotations

import calendar
import json
import re
from dataclasses import dataclass, field
from typing import Literal

from core.agent.common.records import JSON

HOUR, DAY = 3600, 86400
PAUSES = (120, 600, 1800, 2 * HOUR, 6 * HOUR, DAY)
FAILURES_PER_HOUR = 4

RATE_LIMITED = "urn:ietf:params:acme:error:rateLimited"
_LIMIT_END = re.compile(r"retry after (\d{4})-(0[1-9]|1[0-2])-(\d\d)[ T](\d\d):(\d\d):(\d\d)")
"""As Let's Encrypt writes it, in UTC; lego's log lacks the header `Retry-After`. Its longest limit spans a week."""

State = Literal["Pending", "Unresolved", "NoRoute", "Ordering", "Failed", "Issued", "Foreign"]


@dataclass(frozen=True)
class CertificateStatus:
    """What the agent knows about a host name under one `account`; times are seconds since 1970.

    Its certificate `starts` and `ends`, both 0 if it has none. lego last succeeded at `checked`, and has had the latest
    `failures` since. `request` is the last one that was answered. `strays` are those of the name's addresses that do
    not lead to the cluster. A new field would stop the agents and commands of earlier releases.
    """

    account: str
    state: State = "Pending"
    starts: float = 0
    ends: float = 0
    checked: float = 0
    failures: list[float] = field(default_factory=list)
    error: str = ""
    retry: float = 0
    request: str = ""
    strays: list[str] = field(default_factory=list)


def statuses_in(data: JSON, account: str) -> dict[str, CertificateStatus]:
    """The statuses in the ConfigMap's data, by host name."""
    statuses = json.loads(data.get("status", "{}"))
    return {host: CertificateStatus(**fields) for host, fields in statuses.items() if fields["account"] == account}


def problem_of(status: CertificateStatus, now: float) -> str:
    """What is wrong with a certificate, as the reason of a condition, or "" if all is well.

    lego renews when about a third of the lifetime is left, so an earlier error is a failed check, not a failed renewal.
    """
    if not status.ends:
        return {"Unresolved": "Unresolved", "Failed": "OrderFailed"}.get(status.state, "NotIssued")
    left = (status.ends - now) / max(status.ends - status.starts, 1)
    if left <= 0:
        return "Expired"
    if left < 1 / 3 and (status.error or status.state == "NoRoute"):
        return "RenewalFailed"
    return "EndingSoon" if left < 1 / 10 else ""


def next_check(status: CertificateStatus) -> float:
    """When lego next decides on a renewal, by the authority's renewal information or a fraction of the lifetime."""
    return status.checked + _within_lifetime(status, 6 * HOUR)


def next_attempt(status: CertificateStatus, *, requested: bool) -> float:
    """When lego may run after failures.

    A name that seems to lead elsewhere is still tried daily: behind NAT, only outsiders may get through.
    """
    if not (failures := status.failures):
        return 0
    pause = 0 if requested else DAY if status.strays else PAUSES[len(failures) - 1]
    limit = failures[-FAILURES_PER_HOUR] + HOUR if len(failures) >= FAILURES_PER_HOUR else 0
    return max(failures[-1] + _within_lifetime(status, pause), limit, min(limit_end(status), failures[-1] + 7 * DAY))


def limit_end(status: CertificateStatus) -> float:
    """The end of the rate limit that the last error names, or 0."""
    end = RATE_LIMITED in status.error and _LIMIT_END.search(status.error)
    return calendar.timegm(tuple(map(int, end.groups()))) if end else 0


def _within_lifetime(status: CertificateStatus, seconds: float) -> float:
    return min(seconds, (status.ends - status.starts) / 10) if status.ends else seconds
