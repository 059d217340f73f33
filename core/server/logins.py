"""Issues the server's tokens: for verified ID tokens, and at an administrator's request."""

from __future__ import annotations

import logging
import re
from collections.abc import Mapping
from typing import Any

from core.api.access import IssuedToken
from core.api.team.errors import LoginRequired
from core.server.access.callers import matching_ci_jobs, roles_of_person, token_of
from core.server.access.claims import find_claim, ids_of, is_of_person, names_in, without_role
from core.server.access.people import fit_name, person_behind
from core.server.host import draw_on_reserve
from core.server.service import Service
from core.server.settings import NAME, Oidc, ServerSettings
from core.server.state.tokens import Rights, TokenRecord, Tokens
from core.support.errors import Refusal

MAX_TOKEN_SECONDS = 366 * 86400

CI_JOB_SECONDS = 4 * 3600
"""A CI job cannot renew its login, and may wait for a long deployment."""

_log = logging.getLogger(__name__)


def trusted_issuers(settings: ServerSettings) -> dict[str, str | None]:
    """The CA file of each issuer, None for the system's authorities."""
    people = {settings.oidc.issuer: settings.oidc.ca} if settings.oidc else {}
    return {job.issuer: job.ca for job in settings.jobs} | people


def log_in(tokens: Tokens, settings: ServerSettings, claims: Mapping[str, Any], renewing: str = "") -> IssuedToken:
    """The login of a person or a CI job; a person's login keeps the secret that it is `renewing`, and so its streams.

    Raises:
        LoginRequired: the ID token is for somebody else. NotAllowed: its holder has no role.
    """
    if settings.oidc is not None and is_of_person(settings.oidc, claims):
        record, secret = _log_in_person(tokens, settings, settings.oidc, claims, renewing)
    else:
        record, secret = _log_in_ci_job(tokens, settings, claims, names_in(claims["aud"]))
    return IssuedToken(token_of(record, settings), secret)


def _log_in_person(
    tokens: Tokens, settings: ServerSettings, oidc: Oidc, claims: Mapping[str, Any], renewing: str
) -> tuple[TokenRecord, str]:
    """Create or renew a person's session; returns its record and its secret.

    A renewal that finds no role ends the session; a later one that finds a role again revives it.
    """
    rights = Rights(issuer=oidc.issuer, groups=names_in(find_claim(claims, oidc.groups_claim)), claims=ids_of(claims))
    has_role = any(roles_of_person(rights, settings))
    if not renewing and not has_role:
        raise without_role(oidc, claims, renewed=False)
    wanted = fit_name(str(find_claim(claims, oidc.name_claim) or ""), str(claims["sub"]))
    name = tokens.name_of(oidc.issuer, str(claims["sub"]), wanted)
    if not renewing:
        return tokens.create(name, "person", rights, name, oidc.session)
    record = _renew(tokens, renewing, name, rights, oidc.session if has_role else 0)
    if not has_role:
        raise without_role(oidc, claims, renewed=True)
    return record, renewing


def _renew(tokens: Tokens, secret: str, name: str, rights: Rights, seconds: float) -> TokenRecord:
    if (former := tokens.find(secret)) is not None and (former.kind, former.name) == ("person", name):
        if former.rights.groups and not rights.groups:
            _log.warning("%s had groups, but the provider has named none at the renewal of the login", name)
        tokens.renew(former.id, rights, seconds)
        if renewed := tokens.get(former.id):
            return renewed
    raise LoginRequired("the login was revoked", fix="`gondolier login URL`")


def _log_in_ci_job(
    tokens: Tokens, settings: ServerSettings, claims: Mapping[str, Any], audiences: tuple[str, ...]
) -> tuple[TokenRecord, str]:
    texts = {name: str(claim).lower() if isinstance(claim, bool) else str(claim) for name, claim in claims.items()}
    jobs = matching_ci_jobs(settings, claims["iss"], texts, audiences)
    if not jobs:
        fix = "compare its audience and claims with `server.jobs` in the server's settings"
        raise LoginRequired("this ID token is neither for this server's client nor of one of its jobs", fix=fix)
    used = {name: texts[name] for job in jobs for name in job.claims}
    rights = Rights(issuer=claims["iss"], audiences=audiences, claims=used, person=person_behind(jobs, texts))
    return tokens.create(f"job:{jobs[0].name}", "job", rights, texts["sub"], CI_JOB_SECONDS)


def create_token(service: Service, creator: str, name: str, rights: Rights, seconds: float) -> IssuedToken:
    """Raises `Refusal` for an unfit name or period."""
    if not re.fullmatch(NAME, name) or seconds > MAX_TOKEN_SECONDS:
        raise Refusal("a token needs a name of at most 48 letters, digits and `._@-`, and ends within a year")
    record, secret = service.state.tokens.create(f"api:{name}", "token", rights, creator, seconds)
    service.note(creator, "create-token", "", f"created {record.id} for {name}")
    return IssuedToken(token_of(record, service.settings), secret)


def revoke_token(service: Service, number: int, name: str) -> None:
    """Revoke a token, and permanently withdraw the approvals of its name.

    Otherwise a new token of that name would revive the approvals that were given with a stolen one.
    """
    draw_on_reserve(service.state.directory)
    with service.state.transaction():
        service.state.tokens.revoke(number)
        service.state.plans.withdraw_approvals(name)
