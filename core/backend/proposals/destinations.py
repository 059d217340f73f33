"""SSH destinations as the user types them, and the trust in their host keys."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass

from core.api.home.proposals import Inquiry, ProposalRequest
from core.backend.proposals.interview import Interview
from core.machines.ssh.access import Access
from core.machines.ssh.config import HostEntry, host_entry
from core.machines.ssh.host_keys import KnownKeys, known_keys, presented_key
from core.machines.ssh.library import asyncssh
from core.model.schema.strings import is_ssh_host
from core.support.errors import Refusal

_FORM = re.compile(r"(ssh://)?((?P<user>\w[\w.@\\-]*)@)?(?P<host>\[.+\]|[^:]+|.*:.*:.*)(:(?P<port>[0-9]{1,5}))?")
_TIMEOUT = 20.0

_HOW_TO_COMPARE = ("To compare, run this on the machine's own console:", "  cat /etc/ssh/*.pub | ssh-keygen -lf -")


@dataclass(frozen=True, slots=True)
class Destination:
    """A host, with the user and the port if they were typed."""

    host: str
    user: str | None = None
    port: int | None = None


@dataclass(frozen=True, slots=True)
class Contact:
    """A destination that has answered; `trust` says why its key is trusted, "" if the user must confirm it."""

    destination: Destination
    entry: HostEntry
    key: asyncssh.SSHKey
    trust: str


def parse_destination(text: str) -> Destination:
    """Parse `[ssh://][USER@]HOST[:PORT]`. Raises `Refusal` for any other text."""
    match = _FORM.fullmatch(text)
    if match is None or not 0 < int(match["port"] or 22) < 65536:
        raise Refusal(f"`{text}` is not an SSH destination", fix="write [USER@]HOST[:PORT], such as root@203.0.113.7")
    host = match["host"].strip("[]")
    if not is_ssh_host(host):
        fix = "use only letters, digits and `-_.`; a `Host` line of ~/.ssh/config can have a second name"
        raise Refusal(f"`{host}` is neither an IP address nor a host name", fix=fix)
    return Destination(host, match["user"], int(match["port"]) if match["port"] else None)


async def trusted_contacts(interview: Interview) -> dict[str, Contact]:
    """Get each destination's host key, without a login. Raises `Refusal` unless all of them are trusted."""
    request = interview.request
    contacts = await interview.each(_parse_all(request.destinations), lambda named: _contact(named, request))
    interview.stop_after_errors()
    for name, contact in contacts.items():
        interview.tell(name, f"host key {contact.key.get_fingerprint()} {contact.trust or 'is new'}")
    if new := [name for name, contact in contacts.items() if not contact.trust]:
        inquiry = Inquiry(f"Trust the new host key{'s' if len(new) > 1 else ''}?", _HOW_TO_COMPARE, "flag")
        if await interview.answer(inquiry, "--host-key FINGERPRINT, or --accept-new-host-keys") != "yes":
            raise Refusal("the host key is not trusted, so there was no login", where=", ".join(new))
    return contacts


def _parse_all(texts: Sequence[str]) -> dict[str, Destination]:
    if repeated := next((text for text in texts if texts.count(text) > 1), None):
        raise Refusal(f"{repeated} is named twice", fix="name each machine once")
    return {text: parse_destination(text) for text in texts}


async def _contact(destination: Destination, request: ProposalRequest) -> Contact:
    entry = await asyncio.to_thread(host_entry, destination.host, destination.port, destination.user)
    known = await asyncio.to_thread(known_keys, entry.known_as, entry.known_hosts)
    host, alias = entry.host, destination.host if entry.applies else None
    access = Access(destination.host, host.address, host.port, host.user, "", None, ssh_config=alias)
    key = await presented_key(access, known.trusted, _TIMEOUT)
    return Contact(destination, entry, key, _trust(key, known, request))


def _trust(key: asyncssh.SSHKey, known: KnownKeys, request: ProposalRequest) -> str:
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
