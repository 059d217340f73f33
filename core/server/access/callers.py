"""A caller, and what its token allows."""

from __future__ import annotations

import time
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase

from core.actions.roles import describe_need, is_allowed, permissions_in
from core.api.access import ROLES, Identity, Permission, Role, Token
from core.api.team.errors import LoginRequired, NotAllowed
from core.server.settings import CiJob, ServerSettings
from core.server.state.tokens import Rights, TokenRecord

SERVER = "server:upkeep"
"""The owner of the server's own tasks; no person's name has a colon."""


@dataclass(frozen=True, slots=True)
class Caller:
    """The holder of a token."""

    token: int
    identity: Identity

    @property
    def name(self) -> str:
        return self.identity.name

    @property
    def person(self) -> str:
        """The person who started the CI job, if the caller is a job that names one; else the caller's own name."""
        return self.identity.person or self.name

    def may(self, action: str, environment: str, target: str = "") -> bool:
        """Whether an action is allowed in the environment, or on its "COMPONENT[/PART]"."""
        return is_allowed(self.identity, action, environment, target)

    def require(self, action: str, environment: str, target: str = "") -> None:
        """Raises `NotAllowed` unless the action is allowed."""
        if not self.may(action, environment, target):
            fix = f"{describe_need(self.identity, action, environment, target)}; `gondolier login` shows yours"
            raise NotAllowed(f"{self.name} is not allowed the action {action}", where=environment, fix=fix)

    def require_administrator(self, purpose: str) -> None:
        if not self.identity.administrator:
            raise NotAllowed(f"only an administrator may {purpose}")

    def knows(self, environment: str) -> bool:
        """Whether the caller may learn that the environment exists."""
        patterns = (pattern for permission in self.identity.permissions for pattern in permission.environments)
        return self.identity.administrator or matches((pattern.partition("/")[0] for pattern in patterns), environment)

    def role_in(self, environment: str) -> Role | None:
        """The role in the environment's clusters; a permission for single actions gives at most `view`."""
        if self.identity.administrator:
            return "own"
        roles = [held.role for held in permissions_in(self.identity, environment) if not held.actions]
        return max(roles, key=ROLES.index, default="view" if self.may("view", environment) else None)


def matches(patterns: Iterable[str], name: str) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def identity_of(record: TokenRecord, settings: ServerSettings) -> Identity:
    """What a token allows under the present settings."""
    rights = record.rights
    administrator, permissions = rights.administrator, rights.permissions
    if record.kind == "person":
        administrator, permissions = roles_of_person(rights, settings)
    elif record.kind == "job":
        permissions = tuple(
            job.permission for job in matching_ci_jobs(settings, rights.issuer, rights.claims, rights.audiences)
        )
    return Identity(record.name, record.kind, administrator, permissions, record.expires, rights.person)


def roles_of_person(rights: Rights, settings: ServerSettings) -> tuple[bool, tuple[Permission, ...]]:
    """Whether a person is an administrator, and their permissions."""
    if (oidc := settings.oidc) is None or oidc.issuer != rights.issuer:
        return False, ()
    facts = rights.groups, oidc.id_claim, rights.claims.get(oidc.id_claim, "")
    permissions = tuple(role.permission for role in settings.roles if role.includes(*facts))
    return any(holder.includes(*facts) for holder in settings.administrators), permissions


def matching_ci_jobs(
    settings: ServerSettings, issuer: str, claims: dict[str, str], audiences: Iterable[str]
) -> list[CiJob]:
    """The entries of `server.jobs` that match an ID token's issuer, audience and claims."""
    return [
        job
        for job in settings.jobs
        if job.issuer == issuer and job.audience in audiences
        if all(name in claims and fnmatchcase(claims[name], pattern) for name, pattern in job.claims.items())
    ]


def caller_of(record: TokenRecord | None, settings: ServerSettings) -> Caller:
    """Raises `LoginRequired` unless the token is valid."""
    if record is None:
        raise LoginRequired("the token is unknown, or was revoked", fix="`gondolier login URL`")
    if record.expires <= time.time():
        raise LoginRequired("the token has expired", fix="`gondolier login URL`")
    return Caller(record.id, identity_of(record, settings))


def token_of(record: TokenRecord, settings: ServerSettings) -> Token:
    return Token(record.id, identity_of(record, settings), record.creator, record.created)
