"""The step that waits until host names are served with their certificates; what is missing is only a warning."""

from __future__ import annotations

import secrets
import shlex
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from core.agent.certificates.lego import TIMEOUT
from core.agent.certificates.records import certificate_name
from core.agent.certificates.settings import CONFIG_MAP
from core.agent.common.probe import concrete_name
from core.cluster.acme_records import cluster_records, copy_to_home, home_records
from core.cluster.context import ClusterContext
from core.cluster.health.host_certificates import Finding, observe_hosts
from core.cluster.waiting import api_problem, wait_until_done
from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.schema.duties import Acme
from core.support.deadlines import Deadline

_PATIENCE = TIMEOUT + 30
_UNDER_WAY = ("Pending", "NoRoute", "Ordering")


def host_certificates_step(context: ClusterContext, acme: Acme, hosts: Sequence[str]) -> Step:
    waiting, title = _Wait(context, acme, hosts), "certificates of host names"
    return context.step(Phase.HOST_CERTIFICATES, title, waiting.probe, waiting.apply, deadline=_PATIENCE + 60)


@dataclass(slots=True)
class _Wait:
    """Probe and apply of the wait. A new `request` makes the agent try at once, within the authority's limits."""

    context: ClusterContext
    acme: Acme
    hosts: Sequence[str]
    request: str = field(default_factory=lambda: secrets.token_hex(8))
    served: set[str] = field(default_factory=set)
    has_reported: bool = False

    async def probe(self) -> Sequence[Change]:
        if self.has_reported:
            return []
        if await api_problem(self.context):
            return [_wait(host) for host in self.hosts]
        findings = await observe_hosts(self.context, self.acme)
        changes = [_wait(host) for host in self.hosts if host not in findings or findings[host].reason]
        # Renewals are copied with snapshots, so that they are no change in a plan.
        if (await cluster_records(self.context)).keys() - home_records(self.context).keys():
            changes.append(Change("update", "the home's copy of the ACME certificates", secret=True))
        return changes

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        await (await self.context.api()).patch(CONFIG_MAP, {"data": {"request": self.request}})
        with suppress(TimeoutError):
            async with Deadline(_PATIENCE):
                await wait_until_done(self._pending, report)
        await copy_to_home(self.context, report)
        for host, finding in (await observe_hosts(self.context, self.acme)).items():
            if await self._is_unserved(host, finding):
                report(f"{finding.text}, but the gateways do not serve it yet", "warning")
            else:
                report(finding.text, "warning" if finding.reason else "info")
        self.has_reported = True

    async def _pending(self) -> Sequence[Change]:
        pending = []
        for host, finding in (await observe_hosts(self.context, self.acme)).items():
            if finding.reason and (finding.status.state in _UNDER_WAY or finding.status.request != self.request):
                pending.append(_wait(host, "asking the authority" if finding.status.state == "Ordering" else ""))
            elif await self._is_unserved(host, finding):
                pending.append(_wait(host, "the ingress controller loads it"))
        return pending

    async def _is_unserved(self, host: str, finding: Finding) -> bool:
        """Whether the agents have a good certificate for this host name that a gateway does not present."""
        if finding.reason or finding.status.state == "Foreign" or host in self.served:
            return False
        record = (await cluster_records(self.context)).get(certificate_name(self.acme.directory, host))
        if record and await self._is_presented(host, record.file(".crt").partition("-----END")[0]):
            self.served.add(host)
        return host not in self.served

    async def _is_presented(self, host: str, certificate: str) -> bool:
        """Whether all reachable gateways present the certificate for this host name.

        Each gateway is asked twice, since it alternates between the ingress controller's replicas.
        """
        blueprint, connection = self.context.blueprint, await self.context.connect(self.context.first_control_plane)
        client = f"timeout 5 openssl s_client -servername {shlex.quote(concrete_name(host))}"
        for node in filter(self.context.is_reachable, 2 * blueprint.layout.of("gateway")):
            command = f"{client} -connect {blueprint.address(node)}:443 </dev/null"
            if certificate not in (await connection.run(command, check=False)).stdout:
                return False
        return True


def _wait(host: str, reason: str = "") -> Change:
    return Change("wait", f"certificate of {host}", after=reason)
