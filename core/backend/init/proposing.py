"""Turns a proposal request into a document."""

from __future__ import annotations

import asyncio
import re
from contextlib import suppress
from dataclasses import replace
from functools import partial
from importlib import import_module

import idna
from pydantic import ValidationError

from core.api.home.documents import DocumentsApi
from core.api.home.init import InitRequest, Inquiry
from core.backend.init.adding_machines import add_machines
from core.backend.init.addresses import is_private
from core.backend.init.backups import backup_settings, check_bucket, found_region, prepare_backups
from core.backend.init.compose import Composition
from core.backend.init.document import ProposedEnvironment, document_text
from core.backend.init.interview import Interview
from core.backend.init.machines import survey_machines
from core.backend.init.requested_machines import named_machines, with_first_roles, with_labels
from core.model.checks.futile_values import email_problem
from core.model.compose.names import label
from core.model.document import parse
from core.model.schema.declaration import require_environment_name
from core.model.schema.duties import Acme
from core.model.schema.strings import is_address, is_dns_name
from core.support.errors import Refusal
from core.support.spelling import counted

_LETS_ENCRYPT = "Let's Encrypt (https://letsencrypt.org/repository/)"
_COUNTS = {f"{group}{field}" for group in ("control_plane", "workers", "gateways") for field in ("", ".count")}


async def propose(interview: Interview, documents: DocumentsApi) -> str:
    """See `ProposalsApi.propose`."""
    request = interview.request
    if request.document is not None:
        return await add_machines(interview, request.document)
    _check_request(request)
    composition = await Composition.read(interview) if request.compose else None
    if composition and not (request.has_machines or request.cloud):
        name = request.environment or label(composition.project.data["name"])
        trial = replace(request, environment=name, domain=_plain_domain(request.domain))
        return await _finish(interview, trial, ProposedEnvironment({"kind": "simulated"}, 1), composition)
    site = await (_survey_cloud(interview, documents, request.cloud) if request.cloud else _survey(interview))
    _report_layout(interview, site)
    domain, email = await _domain(interview, site, composition), request.acme_email
    if domain:
        is_declared = not {"acme", "acme.email"}.isdisjoint(request.settings)
        email = email if email or is_declared else await _ask_consent(interview)
        _report_domain(interview, site, domain, accepted=is_declared or bool(email))
    settings = {**await backup_settings(interview), **request.settings}
    answered = replace(request, domain=domain, acme_email=email, settings=settings)
    return await _finish(interview, answered, site, composition)


async def _finish(
    interview: Interview, request: InitRequest, site: ProposedEnvironment, composition: Composition | None
) -> str:
    """The document for a request with all answers; files of secrets are written only for a valid one."""
    converted = (
        await composition.convert(request.environment, request.domain or "", site.platform) if composition else None
    )
    text = document_text(request, site, converted[0] if converted else None)
    if (backups := parse(text, "proposal").backups) and (region := await found_region(interview, backups)):
        request = replace(request, settings={**request.settings, "backups.region": region})
        text = document_text(request, site, converted[0] if converted else None)
    if backups := parse(text, "proposal").backups:
        prepare_backups(interview, backups)
    if composition and converted:
        composition.finish(*converted)
    return text


async def _survey(interview: Interview) -> ProposedEnvironment:
    machines = named_machines(interview)
    if interview.request.docker:
        machines = {subject: replace(machine, role=None) for subject, machine in machines.items()}
    else:
        machines = with_first_roles(interview, machines)
    return await survey_machines(interview, with_labels(machines))


async def _survey_cloud(interview: Interview, documents: DocumentsApi, cloud: str) -> ProposedEnvironment:
    """Survey a cloud, importing its library only now.

    The import takes most of a second, and proposals for existing machines need not wait for it.
    """
    await asyncio.to_thread(import_module, "core.backend.init.cloud")
    from core.backend.init.cloud import ask_for_login, survey_cloud

    region, project = (interview.request.settings.get(f"provider.{name}") for name in ("region", "project"))
    await ask_for_login(interview, cloud, region)
    return await survey_cloud(interview, await documents.choices(cloud, region, project))


def _check_request(request: InitRequest) -> None:
    is_trial = request.compose and not (request.has_machines or request.cloud)
    if request.environment or not is_trial:
        require_environment_name(request.environment)
    if request.has_machines == bool(request.cloud) and not is_trial:
        raise Refusal("an environment is either on machines or in a cloud", fix="name one of the two")
    if request.docker and (request.domain or request.acme_email):
        raise Refusal("a Docker host serves no domain names", fix="make a cluster; one machine is enough")
    if request.domain and (problem := _check_domain(request.domain, request)):
        raise Refusal(f"`{request.domain}` is not a domain name", fix=problem)
    if request.acme_email and (problem := _check_email(request.acme_email)):
        raise Refusal(f"`{request.acme_email}` is not an email address", fix=problem)
    if request.backups and (problem := check_bucket(request.backups)):
        raise Refusal("the place for backups is not a bucket's URL", fix=problem)
    if counts := _COUNTS & request.settings.keys():
        raise Refusal(f"{min(counts)} follows from the number of machines", fix="change it in the document")


def _report_layout(interview: Interview, site: ProposedEnvironment) -> None:
    docker = interview.request.docker
    interview.tell("layout", counted(site.machines, "Docker host") if docker else str(site.layout))
    for name, ports in site.busy.items():
        if interview.request.domain:
            interview.reject(name, Refusal(f"a domain needs ports that are in use: {ports}", fix="stop these"))
        elif interview.request.compose:
            interview.tell(name, f"ports in use: {ports}; stop these, if the Compose file publishes them", "warning")
        else:
            interview.tell(name, f"ports in use: {ports}; so the document has no web application", "warning")
    interview.stop_after_errors()


async def _domain(interview: Interview, site: ProposedEnvironment, composition: Composition | None) -> str:
    domain = "" if composition and composition.front else interview.request.domain
    if (
        domain is None
        and not (interview.request.docker or site.busy)
        and (not composition or composition.can_have_domain)
    ):
        subject = "web application" if composition else "example page"
        explanation = f"With a name such as shop.example.org, the {subject} gets HTTPS. Leave it empty for HTTP."
        check = partial(_check_domain, request=interview.request)
        domain = await interview.answer(Inquiry("Domain name", (explanation,), default="", check=check))
    return _plain_domain(domain)


def _plain_domain(domain: str | None) -> str:
    return (domain or "").lower().removesuffix(".")


def _check_domain(text: str, request: InitRequest) -> str:
    """What to write in place of a domain name, "" if it is valid."""
    name = text.lower().removesuffix(".")
    if len(name.replace(",", " ").split()) > 1:
        return f"write one name; {'add others in the document' if request.compose else 'the example page has only one'}"
    if (bare := re.sub(r"^\w+://|(:\d+)?(/.*)?$", "", name)) != name and not is_address(name):
        return _check_domain(bare, request) or f"write only the name: {bare}"
    if name.startswith("*.") and not any(path.startswith("acme.dns") for path in request.settings):
        return f"write one name, such as shop{name[1:]}; a wildcard's certificate needs `acme.dns`"
    with suppress(idna.IDNAError):
        if not name.isascii():
            return f"write it in its `xn--` form: {idna.encode(name, uts46=True).decode()}"
    name = name.removeprefix("*.")
    return "" if "." in name and is_dns_name(name) and not is_address(name) else "write a name like shop.example.org"


def _check_email(text: str) -> str:
    try:
        allowed = email_problem(Acme.model_validate({"email": text}))
    except ValidationError:
        return "write an address like ada@example.org"
    return allowed and f"write {allowed}"


async def _ask_consent(interview: Interview) -> str | None:
    """Ask for consent to the certificate authority's terms; returns the user's email address, or None without it."""
    authority = interview.request.settings.get("acme.directory", _LETS_ENCRYPT)
    explanation = f"A trusted certificate needs your consent to the terms of {authority}. Without it, browsers warn."
    if await interview.answer(Inquiry("Accept the terms?", (explanation,), "flag", "no")) != "yes":
        return None
    return await interview.answer(
        Inquiry("Email address", ("The authority opens an account for you.",), check=_check_email)
    )


def _report_domain(interview: Interview, site: ProposedEnvironment, domain: str, *, accepted: bool) -> None:
    addresses = ", ".join(dict.fromkeys(site.public))
    interview.tell(domain, f"its A record in DNS must point to {addresses or 'the address that the deployment shows'}")
    if site.ipv6:
        interview.tell(
            domain, f"for visitors over IPv6, add an AAAA record for {', '.join(site.ipv6)}, and keep no other"
        )
    if not accepted:
        interview.tell(domain, "its certificate is self-signed, because the terms were not accepted", "warning")
    elif any(map(is_private, site.public)) and not any(
        name.startswith("acme.dns") for name in interview.request.settings
    ):
        text = "a public authority cannot reach a private address: point it to a router that forwards ports 80 and 443"
        interview.tell(domain, f"{text}, or set `acme.dns`", "warning")
