"""The trust in the host keys of SSH destinations."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Collection, Mapping
from contextlib import aclosing, suppress
from dataclasses import dataclass, replace
from types import MappingProxyType

from core.api.home.init import InitRequest, Inquiry
from core.backend.init.interview import Interview
from core.backend.init.requested_machines import RequestedMachines, named_machines
from core.machines.ssh.access import Access
from core.machines.ssh.config import HostEntry, host_entry
from core.machines.ssh.connection import Connection
from core.machines.ssh.host_keys import KnownKeys, known_keys, other_keys, presented_key
from core.machines.ssh.library import asyncssh
from core.model.destinations import Destination
from core.support.errors import Refusal

_FINGERPRINT = re.compile(r"(?:^|\s|(?i:SHA256):)([A-Za-z0-9+/]{43})=?(?:\s|$)")
_TIMEOUT = 20.0

_HOW_TO_COMPARE = ("To compare, run this on the machine's own console:", "  cat /etc/ssh/*.pub | ssh-keygen -lf -")


@dataclass(frozen=True, slots=True)
class Contact:
    """A destination that has answered; `trust` says why its key is trusted, "" if the user must confirm it."""

    destination: Destination
    entry: HostEntry
    key: asyncssh.SSHKey
    trust: str


def fingerprint_of(text: str) -> str:
    """The fingerprint in a line of `ssh-keygen -l`, in a part of one, or of a public key. Raises `Refusal`."""
    if match := _FINGERPRINT.search(text):
        return f"SHA256:{match[1]}"
    with suppress(ValueError):
        return asyncssh.import_public_key(" ".join(re.findall(r"(\S+ AAAA\S+)", text)[:1])).get_fingerprint()
    fix = "give the SHA256:… of `cat /etc/ssh/*.pub | ssh-keygen -lf -`, which has 43 characters after the colon"
    raise Refusal(f"`{text[:70]}` is no host key's fingerprint", fix=fix)


async def trusted_contacts(
    interview: Interview,
    machines: RequestedMachines | None = None,
    jump_hosts: Mapping[str, Connection] = MappingProxyType({}),
) -> dict[str, Contact]:
    """Get each machine's host key, without a login; `jump_hosts` are the connections to their jump hosts, by label.

    Raises `Refusal` unless all of them are trusted.
    """
    request = replace(interview.request, fingerprints=tuple(map(fingerprint_of, interview.request.fingerprints)))
    contacts = await interview.each(
        machines or named_machines(interview), lambda named: _contact(named, request, jump_hosts)
    )
    interview.stop_after_errors()
    for name, contact in contacts.items():
        interview.tell(name, f"host key {contact.key.get_fingerprint()} {contact.trust or 'is new'}")
    if new := [name for name, contact in contacts.items() if not contact.trust]:
        inquiry = Inquiry(f"Trust the new host key{'s' if len(new) > 1 else ''}?", _HOW_TO_COMPARE, "flag")
        if await interview.answer(inquiry, "--host-key FINGERPRINT, or --accept-new-host-keys") != "yes":
            raise Refusal("the host key is not trusted, so there was no login", where=", ".join(new))
    return contacts


async def _contact(destination: Destination, request: InitRequest, jump_hosts: Mapping[str, Connection]) -> Contact:
    entry = await asyncio.to_thread(host_entry, destination.host, destination.port, destination.user)
    known = await asyncio.to_thread(known_keys, entry.known_as, entry.known_hosts)
    host, alias = entry.host, destination.host if entry.applies else None
    access = Access(destination.host, host.address, host.port, host.user, "", None, ssh_config=alias)
    if destination.jump:
        local = await jump_hosts[destination.jump.label].forward_port(host.address, host.port)
        access = replace(access, address="127.0.0.1", port=local, ssh_config=None)
    if destination.host_key:
        request = replace(request, fingerprints=(fingerprint_of(destination.host_key),))
        # A rented address had other machines before.
        known = replace(known, trusted=())
    key = await _best_key(access, known, request.fingerprints)
    return Contact(destination, entry, key, _trust(key, known, request))


async def _best_key(access: Access, known: KnownKeys, fingerprints: Collection[str]) -> asyncssh.SSHKey:
    """A fingerprint does not say which of a machine's keys it belongs to, so each type is asked for."""
    first = await presented_key(access, known.trusted, _TIMEOUT)
    if fingerprints and first.get_fingerprint() not in fingerprints and first not in (*known.trusted, *known.revoked):
        async with aclosing(other_keys(access, first, _TIMEOUT)) as keys:
            async for key in keys:
                if key.get_fingerprint() in fingerprints:
                    return key
    return first


def _trust(key: asyncssh.SSHKey, known: KnownKeys, request: InitRequest) -> str:
    """The reason why a host key is trusted, or "" if the key is unknown.

    Raises `Refusal` if it is revoked, has changed, or matches none of the given fingerprints.
    """
    fingerprint = key.get_fingerprint()
    if key in known.revoked:
        raise Refusal(f"its host key {fingerprint} is revoked in known_hosts", fix="give the machine new host keys")
    if fingerprint in request.fingerprints:
        return "is the one that you gave"
    if key in known.trusted:
        return "is in known_hosts"
    if known.trusted:
        what = f"its host key has changed: known_hosts has {known.trusted[0].get_fingerprint()}, found {fingerprint}"
        fix = f"another machine may be answering; if yours was installed again, run `ssh-keygen -R '{known.name}'`"
        raise Refusal(what, fix=fix)
    if request.fingerprints:
        what = f"its {key.get_algorithm()} host key {fingerprint} is none of those that you gave"
        raise Refusal(what, fix="check which machine uses that address")
    return "is new, and accepted without a check" if request.accept_new_host_keys else ""
