"""The people behind logins, tokens and CI jobs. Pure."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable, Mapping

from core.api.team.errors import LoginRequired
from core.server.access.callers import Caller, identity_of
from core.server.settings import CiJob, ServerSettings
from core.server.state.tokens import TokenRecord

PERSON_CLAIMS = ("actor", "user_login")
"""The claims that name who started a job, in GitHub Actions and GitLab CI (see the OpenID Connect pages of both)."""

ABSENCE_SECONDS = 86400
"""How long somebody keeps their rights after their session has ended.

The only sign that a person has left is that they do not renew the session.
"""


def fit_name(claimed: str, subject: str) -> str:
    """Sanitize a person's name, in any script, for journals and clusters; the subject is used if nothing is left.

    The name is sent in an HTTP header, and a colon marks the names of tokens and jobs. A name with Latin letters loses
    those of other scripts, because a Cyrillic letter can make it look like somebody else's.
    """
    text = unicodedata.normalize("NFKC", claimed)
    has_latin = any(map(_is_latin, text))
    name = re.sub(" +", "-", "".join(sign if _is_fit(sign, has_latin) else " " for sign in text))[:48]
    return name if any(map(str.isalnum, name)) or claimed == subject else fit_name(subject, subject)


def _is_latin(sign: str) -> bool:
    return unicodedata.name(sign, "").startswith("LATIN ")


def _is_fit(sign: str, has_latin: bool) -> bool:
    if sign.isascii():
        return sign.isalnum() or sign in "._@-"
    return _is_latin(sign) if has_latin else unicodedata.category(sign)[0] in "LMN"


def person_behind(jobs: Iterable[CiJob], claims: Mapping[str, str]) -> str:
    """The person who started a CI job, or "" if its ID token does not say.

    Raises `LoginRequired` if the token lacks a `person_claim` that the settings name.
    """
    named = [job.person_claim for job in jobs if job.person_claim]
    if missing := [name for name in named if not claims.get(name)]:
        fix = "compare its claims with `person_claim` in the server's settings"
        raise LoginRequired(f"this ID token has no claim `{missing[0]}`, which names the job's person", fix=fix)
    return next((claims[name] for name in (*named, *PERSON_CLAIMS) if claims.get(name)), "")


def is_same_person(settings: ServerSettings, first: str, second: str) -> bool:
    """Whether two names are one person's: alike but for letter case and a token's prefix, or joined by aliases."""
    names = {_plain(first)}
    people = [{*map(_plain, (name, *aliases))} for name, aliases in settings.aliases.items()]
    while further := [person for person in people if person & names and person - names]:
        names = names.union(*further)
    return _plain(second) in names


def _plain(name: str) -> str:
    return name.removeprefix("api:").casefold()


def present_callers(records: Iterable[TokenRecord], settings: ServerSettings, now: float) -> list[Caller]:
    """The holders of the tokens that have not ended, and the people who were here lately."""
    return [
        Caller(record.id, identity_of(record, settings))
        for record in records
        if now < record.expires + (ABSENCE_SECONDS if record.kind == "person" else 0)
    ]
