"""Interprets the claims of a person's ID token. Pure functions."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from core.api.team.errors import NotAllowed
from core.server.settings import Oidc

Claims = Mapping[str, Any]

_SHOWN = 10


def is_of_person(oidc: Oidc, claims: Claims) -> bool:
    """Whether the ID token was issued to the client with which people log in."""
    is_addressed = oidc.issuer == claims["iss"] and oidc.client_id in names_in(claims["aud"])
    return is_addressed and claims.get("azp", oidc.client_id) == oidc.client_id


def lacks_groups(oidc: Oidc, claims: Claims) -> bool:
    return is_of_person(oidc, claims) and find_claim(claims, oidc.groups_claim) is None


def find_claim(claims: Claims, name: str) -> object:
    """The value of a claim, or None if it is missing.

    A dot in the name descends into a mapping, unless it is part of a key, as in Auth0's URLs.
    """
    if name in claims:
        return claims[name]
    inner = (
        find_claim(claim, name.removeprefix(f"{key}."))
        for key, claim in claims.items()
        if isinstance(claim, dict) and name.startswith(f"{key}.")
    )
    return next((claim for claim in inner if claim is not None), None)


def names_in(claim: object) -> tuple[str, ...]:
    """The names in a claim: one text, a list of texts, or a mapping's keys whose values are not false or null."""
    if isinstance(claim, dict):
        return tuple(name for name, details in claim.items() if details is not False and details is not None)
    return tuple(text for text in (claim if isinstance(claim, list) else [claim]) if isinstance(text, str))


def ids_of(claims: Claims) -> dict[str, str]:
    """The claims by which a role can identify one person.

    The email address counts only if it is verified, since anybody can enter any address.
    """
    names = ("sub", "oid", *(["email"] if claims.get("email_verified") in (True, "true") else []))
    return {name: str(claims[name]) for name in names if claims.get(name)}


def has_overage(claims: Claims) -> bool:
    """Whether Entra ID has left out the groups because there are too many (its "ID token claims reference")."""
    return "groups" in names_in(claims.get("_claim_names")) or claims.get("hasgroups") in (True, "true")


def without_role(oidc: Oidc, claims: Claims, *, renewed: bool) -> NotAllowed:
    """The error for a person without a role, with the details that an administrator needs to grant one."""
    what, remedy = _lack(oidc, claims, "the renewed ID token" if renewed else "your ID token")
    if person := ids_of(claims).get(oidc.id_claim):
        return NotAllowed(what, fix=f'an administrator can {remedy}, or give a role to `person = "{person}"`')
    lack = "no verified `email`" if oidc.id_claim == "email" else f"no `{oidc.id_claim}`"
    return NotAllowed(f"{what}, and the ID token has {lack}", fix=f"an administrator can {remedy}")


def _lack(oidc: Oidc, claims: Claims, token: str) -> tuple[str, str]:
    claim = find_claim(claims, oidc.groups_claim)
    if claim is not None:
        return f"none of your groups has a role on this server ({_listed(names_in(claim))})", "give one a role"
    if has_overage(claims):
        what = f"you have no role, because {token} lacks your groups: they are too many for the provider"
        return what, "set `server.oidc.fetch_groups` (it needs Gondolier 0.4 on your computer)"
    similar = tuple(f"`{name}`" for name in _names(claims) if "group" in name.lower() or "role" in name.lower())
    what = f"you have no role, because {token} has no claim `{oidc.groups_claim}`"
    if similar:
        return f"{what}, but {_listed(similar)}", "set `server.oidc.groups_claim`"
    return what, "have the provider send it (see `scopes` and `fetch_groups` in `server.oidc`)"


def _names(claims: Claims, prefix: str = "") -> Iterator[str]:
    for name, claim in claims.items():
        yield from [] if claim is None else [prefix + name]
        yield from _names(claim, f"{prefix}{name}.") if isinstance(claim, dict) else ()


def _listed(names: tuple[str, ...]) -> str:
    more = f" and {len(names) - _SHOWN} more" if len(names) > _SHOWN else ""
    return (", ".join(names[:_SHOWN]) or "you are in none") + more
