"""Every agent keeps a copy of the records; the leader also gets each host name its certificate."""

from __future__ import annotations

import base64
import hashlib
import http.client
import json
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import asdict, replace
from typing import Protocol

from core.agent.certificates.election import Lease, NotLeader
from core.agent.certificates.lego import TIMEOUT, validity
from core.agent.certificates.records import (
    Record,
    Records,
    certificate_name,
    in_secret,
    merged,
    secret_patch,
    secret_value,
)
from core.agent.certificates.schedule import PAUSES, CertificateStatus, next_attempt, next_check, statuses_in
from core.agent.certificates.settings import CONFIG_MAP, ENDPOINTS, RECORDS, SECRETS, AcmeSettings
from core.agent.common.kubernetes import Api, ApiError
from core.agent.common.probe import concrete_name
from core.agent.common.records import JSON

INTERVAL = 30.0
"""Seconds between two passes while the ConfigMap stays the same: the audit log records each read of a Secret."""

_REHEARSAL = 60
"""Seconds for silent DNS servers and gateways."""

_RENEWAL = TIMEOUT / 3

MARK = "gondolier.io/acme"
"""Annotation with the digest of the certificate that the agent wrote; a Secret with another one is the user's."""


class OrderingMachine(Protocol):
    def load(self) -> Records: ...

    def save(self, records: Records) -> None: ...

    def resolve(self, host: str) -> list[str]: ...

    def is_reached(self, host: str, gateway: str = "") -> bool:
        """Whether a challenge arrives here through an address, by default through the name's own."""

    def run_lego(self, host: str, records: Records) -> tuple[Records, str]: ...


class Renewal:
    """Once `stopping` is set, it finishes the order at hand and begins no other."""

    pause = 2.0

    def __init__(
        self,
        settings: AcmeSettings,
        api: Api,
        machine: OrderingMachine,
        log: Callable[[str], None] = print,
        *,
        lease: Lease | None = None,
        stopping: threading.Event | None = None,
    ) -> None:
        self.stopping = stopping or threading.Event()
        self._settings, self._api, self._machine, self._log = settings, api, machine, log
        self._lease = lease or Lease(api, settings.node)
        self._records = machine.load()
        self._data: JSON = {}
        self._statuses: dict[str, CertificateStatus] = {}
        self._merge_at = self._pass_at = 0.0

    def tick(self) -> None:
        """Do what is due; what fails stays due."""
        try:
            self._follow()
            self._lease.hold()
            if time.monotonic() >= self._pass_at:
                self._lead()
        except NotLeader:
            self._pass_at = 0
        except (OSError, http.client.HTTPException) as error:
            self._log(f"error: {error}")

    def _follow(self) -> None:
        if (data := self._api.get(CONFIG_MAP)["data"]) != self._data:
            self._data, self._merge_at, self._pass_at = data, 0, 0
        if time.monotonic() >= self._merge_at:
            self._merge({})
            self._merge_at = time.monotonic() + INTERVAL

    def _merge(self, new: Records) -> None:
        """The disk comes first, so that no certificate is lost with the API."""
        self._keep(new)
        secret = self._api.get(RECORDS)
        self._keep(in_secret(secret))
        if self._records != in_secret(secret):
            self._api.patch(RECORDS, secret_patch(self._records), over=secret)

    def _keep(self, others: Records) -> None:
        self._records = merged(self._records, others)
        if self._records != self._machine.load():
            self._machine.save(self._records)

    def _lead(self) -> None:
        self._attract_challenges()
        hosts, known = json.loads(self._data["hosts"]), statuses_in(self._data, self._settings.account)
        self._statuses = {host: known[host] for host in hosts if host in known}
        for host in hosts:
            if not self.stopping.is_set():
                self._lease.hold()
                self._report(host, replace(self._tend(host), request=self._request))
        is_waiting = any(status.state == "NoRoute" for status in self._statuses.values())
        self._pass_at = time.monotonic() + (0 if is_waiting else INTERVAL)

    @property
    def _request(self) -> str:
        """Changes when a deployment asks for another attempt."""
        return str(self._data.get("request", ""))

    def _attract_challenges(self) -> None:
        endpoints = [{"addresses": [self._settings.address], "conditions": {"ready": True, "serving": True}}]
        if self._api.get(ENDPOINTS).get("endpoints") != endpoints:
            self._api.patch(ENDPOINTS, {"endpoints": endpoints})

    def _report(self, host: str, status: CertificateStatus) -> None:
        if status != self._statuses.get(host):
            self._statuses[host] = status
            text = json.dumps({name: asdict(fields) for name, fields in self._statuses.items()})
            self._api.patch(CONFIG_MAP, {"data": {"status": text}})
            self._log(f"{host}: {status.state} {status.error}".strip())

    def _tend(self, host: str) -> CertificateStatus:
        try:
            status = self._publish(host)
        except ApiError as error:
            # A quota or policy that refuses this Secret must not stop the renewal of other names.
            known = self._statuses.get(host, CertificateStatus(self._settings.account))
            return replace(known, state="Failed", error=str(error), retry=0)
        if status.state == "Foreign" or (status.state == "Issued" and time.time() < next_check(status)):
            return status
        self._lease.hold(_REHEARSAL)
        status = self._rehearse(host, status)
        if status.state != "Ordering":
            return status
        retry = next_attempt(status, requested=status.request != self._request)
        return self._order(host, status) if time.time() >= retry else _failed(status, status.error)

    def _publish(self, host: str) -> CertificateStatus:
        """Put the newest certificate into the host's Secret; with another certificate, its status starts afresh."""
        path = f"{SECRETS}/{concrete_name(host)}"
        account, secret = self._settings.account, self._api.find(path)
        served = secret_value(secret, "tls.crt")
        if secret and secret["metadata"].get("annotations", {}).get(MARK) != _digest(served):
            return CertificateStatus(account, "Foreign", *validity(served))
        record = self._records.get(certificate_name(self._settings.directory, host))
        if record and secret is None:
            self._api.request("POST", SECRETS, _tls_secret(host, record))
        elif record and served != record.file(".crt").encode():
            self._api.patch(path, _tls_secret(host, record), over=secret)
        fresh = (
            CertificateStatus(account, "Issued", record.starts, record.ends) if record else CertificateStatus(account)
        )
        known = self._statuses.get(host, fresh)
        return known if known.ends == fresh.ends and known.state != "Foreign" else fresh

    def _rehearse(self, host: str, status: CertificateStatus) -> CertificateStatus:
        """Try the way of a challenge by HTTP, so that the authority is not asked for a validation that must fail."""
        if self._settings.dns_provider:
            return replace(status, state="Ordering", strays=[])
        machine, gateways = self._machine, json.loads(self._data["gateways"])
        addresses = machine.resolve(host)
        if not (addresses or status.ends or machine.is_reached(host)):
            return replace(status, state="Unresolved")
        if not any(machine.is_reached(host, gateway) for gateway in gateways):
            return replace(status, state="NoRoute")
        return replace(status, state="Ordering", strays=self._strays(host, addresses, {*gateways, *gateways.values()}))

    def _strays(self, host: str, addresses: list[str], own: set[str]) -> list[str]:
        """Each address is tried by itself: a client here may fall back to IPv4 where the authority does not."""
        strays = [each for each in addresses if each not in own and not self._machine.is_reached(host, each)]
        # Perhaps only a proxy gets there.
        is_proxied = strays == addresses and self._machine.is_reached(host)
        return [] if is_proxied else strays

    def _order(self, host: str, status: CertificateStatus) -> CertificateStatus:
        """The attempt counts as failed beforehand, so that crashes do not get around the pauses."""
        status = replace(status, failures=[*status.failures, time.time()][-len(PAUSES) :], request=self._request)
        self._merge({})
        self._lease.hold(TIMEOUT)
        self._report(host, status)
        new, error = self._run_lego(host)
        self._merge(new)
        if error:
            return _failed(status, error)
        served = self._publish(host)
        return CertificateStatus(served.account, "Issued", served.starts, served.ends, checked=time.time())

    def _run_lego(self, host: str) -> tuple[Records, str]:
        """The lease is renewed meanwhile, since a record in DNS may take an hour; its loss must not lose the result."""
        with ThreadPoolExecutor(1) as pool:
            order = pool.submit(self._machine.run_lego, host, self._records)
            while not wait([order], _RENEWAL).done:
                with suppress(OSError, NotLeader):
                    self._lease.hold(TIMEOUT)
        return order.result()


def _failed(status: CertificateStatus, error: str) -> CertificateStatus:
    retry = next_attempt(status, requested=False)
    return replace(status, state="Failed", error=error or "the order was interrupted", retry=retry)


def _tls_secret(host: str, record: Record) -> JSON:
    metadata = {"name": concrete_name(host), "annotations": {MARK: _digest(record.file(".crt").encode())}}
    data = {f"tls{suffix}": base64.b64encode(record.file(suffix).encode()).decode() for suffix in (".crt", ".key")}
    return {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": metadata, "data": data}


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()
