"""The table `server` of the settings file. As in documents, a description says which values are allowed."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from contextvars import copy_context
from ipaddress import ip_network
from typing import Annotated, Literal, Self, TypeVar

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from core.actions.roles import ACTION_ROLES
from core.agent.common.chat_formats import FORMATS
from core.agent.common.periods import parse_period
from core.api.access import ANY_PORT, DISCOVERY, ROLES, Permission, Role
from core.model.base import Boolean, Declared, Integer, NonEmpty, Path, invalid_value, suggestion
from core.model.schema.secret import SecretReference
from core.model.schema.strings import FilePath, Line, absolute_path, secure_url
from core.store.buckets.path import is_bucket, location
from core.store.secrets import read_secret
from core.store.surroundings import Surroundings, choose_surroundings
from core.support.errors import Refusal

T = TypeVar("T")

NAME = r"[A-Za-z0-9][A-Za-z0-9._@-]{0,47}"
"""The name of a token or a CI job."""

_DIRECTORY = "an absolute path, or s3://BUCKET/FOLDER"
_ENVIRONMENTS = r"([a-z0-9*?-]|\[[^]]+\])+"
_PATTERN_RULE = "the name of one environment, or a pattern such as `prod-*`, in lower-case letters, digits and dashes"
_REDIRECT_RULE = (
    "`http://127.0.0.1` or `http://localhost`, perhaps with a port from 1024 and a path: `http://localhost:8250/`"
)


_PERIOD = 'a period in quotes, such as "30m", "8h" or "7d"'


def _seconds(text: object) -> float:
    if not isinstance(text, str) or (seconds := parse_period(text)) is None:
        raise invalid_value(_PERIOD)
    return seconds


def _directory(text: str) -> str:
    if not is_bucket(text):
        return absolute_path(text)
    try:
        location(text)
    except Refusal:
        raise invalid_value(_DIRECTORY) from None
    return text


def _issuer(url: str) -> str:
    if url.endswith(DISCOVERY):
        raise invalid_value(f"the issuer's URL without `{DISCOVERY}`")
    return secure_url(url)


def _one_of(*names: str) -> BeforeValidator:
    def check(name: object) -> object:
        if name not in names:
            raise invalid_value(f"one of {', '.join(names)}{suggestion(name, names) if isinstance(name, str) else ''}")
        return name

    return BeforeValidator(check)


def _matching(pattern: str, allowed: str) -> AfterValidator:
    def check(text: str) -> str:
        if not re.fullmatch(pattern, text):
            raise invalid_value(allowed)
        return text

    return AfterValidator(check)


def _network(text: str) -> str:
    try:
        ip_network(text, strict=False)
    except ValueError:
        if re.search(r"[/,\s]", text):
            raise invalid_value("one network such as 192.0.2.0/24, or a pattern such as `*.example.org`") from None
    return text


def _redirect(url: str) -> str:
    address = re.fullmatch(r"http://(127\.0\.0\.1|localhost)(:(?P<port>[1-9][0-9]{3,4}))?(/[\w./~-]*)?", url, re.ASCII)
    if address is None or not 1024 <= int(address["port"] or 1024) <= 65535:
        raise invalid_value(_REDIRECT_RULE)
    return url


def _with_openid(scopes: tuple[str, ...]) -> tuple[str, ...]:
    if "openid" not in " ".join(scopes).split():
        raise invalid_value('a list that has "openid", without which a provider sends no ID token')
    return scopes


def _list(items: str, example: str) -> str:
    return f'a list of {items} in brackets, such as ["{example}"]'


def _tables(name: str) -> str:
    return f"tables that each begin with `[[server.{name}]]`, in double brackets"


def _table(name: str) -> str:
    return f"a table that begins with `[server.{name}]`"


Period = Annotated[float, BeforeValidator(_seconds), Field(description=_PERIOD)]
Issuer = Annotated[str, AfterValidator(_issuer), Field(description="a URL that begins with `https://`")]
Name = Annotated[str, Field(pattern=f"^{NAME}$", description="a name of at most 48 letters, digits and `._@-`")]
Action = Annotated[str, _one_of(*ACTION_ROLES), Field(json_schema_extra={"enum": list(ACTION_ROLES)})]
RedirectUri = Annotated[str, AfterValidator(_redirect), Field(description=_REDIRECT_RULE)]
_Text = Annotated[Line, Field(description="a text")]
_Claim = Annotated[Line, Field(description="the name of a claim")]
_Switch = Annotated[Boolean, Field(description="true or false, without quotes")]
_Environments = Annotated[_Text, _matching(_ENVIRONMENTS, _PATTERN_RULE)]
_Places = Annotated[_Text, _matching(rf"{_ENVIRONMENTS}(/[^\s,]*)?", f"{_PATTERN_RULE}; `/COMPONENT` may follow")]


class Scope(Declared):
    """A role in the environments that match a pattern; `actions`, if any, are the only ones that it allows."""

    environments: NonEmpty[_Places] = Field(description=_list("patterns of environments", "prod-*"))
    role: Annotated[Role, _one_of(*ROLES)] = Field(description=f"one of {', '.join(ROLES)}")
    actions: tuple[Action, ...] = Field((), description=_list("actions", "plan"))

    @model_validator(mode="after")
    def _within_role(self) -> Self:
        for action in self.actions:
            if ROLES.index(ACTION_ROLES[action]) > ROLES.index(self.role):
                raise invalid_value(f"actions of its role: the action {action} needs the role {ACTION_ROLES[action]}")
        return self

    @property
    def permission(self) -> Permission:
        return Permission(self.environments, self.role, self.actions)


class Holder(Declared):
    """A group's members, or the one person whose `id_claim` is `person`."""

    group: Line | None = Field(None, description="the name of a group")
    person: Line | None = Field(None, description="a person's claim that `server.oidc.id_claim` names")

    @model_validator(mode="after")
    def _one(self) -> Self:
        if (self.group is None) == (self.person is None):
            raise invalid_value("either `group` or `person`")
        return self

    def includes(self, groups: Sequence[str], claim: str, person: str) -> bool:
        """Whether this holder covers somebody with these groups, whose value of the claim is `person`.

        In an email address, the case of ASCII letters is ignored.
        """
        if self.person is None:
            return self.group in groups
        return self.person == person or (
            claim == "email" and person.isascii() and self.person.lower() == person.lower()
        )


class HeldRole(Scope, Holder):
    """The role of a group or a person."""


_Administrator = Annotated[Holder, BeforeValidator(lambda name: {"group": name} if isinstance(name, str) else name)]


class CiJob(Scope):
    """CI jobs whose ID tokens have all these claims."""

    name: Name
    issuer: Issuer
    audience: Line = Field(description="the audience of its ID tokens")
    claims: dict[str, _Text] = Field(min_length=1, description='at least one claim, such as {ref = "refs/heads/main"}')
    person_claim: _Claim | None = None
    ca: FilePath | None = None


class Oidc(Declared):
    """The provider at which people log in; their groups are read again after each `session`."""

    issuer: Issuer
    client_id: Line = Field(description="the id of the client at the provider")
    scopes: Annotated[tuple[_Text, ...], AfterValidator(_with_openid)] = Field(
        ("openid", "profile"), description=_list("scopes", 'openid", "profile')
    )
    client_secret_file: FilePath | None = None
    redirect_uri: RedirectUri = ANY_PORT
    id_claim: Literal["sub", "oid", "email"] = Field(
        "sub", description="sub, oid or email; people can choose their other claims themselves"
    )
    name_claim: _Claim = "preferred_username"
    groups_claim: _Claim = "groups"
    fetch_groups: _Switch = False
    session: Period = 3600
    ca: FilePath | None = None


class Grant(Declared):
    """What the documents of some environments may use of the server's own."""

    environments: NonEmpty[_Environments] = Field(description=_list("patterns of environments", "prod-*"))
    networks: tuple[Annotated[_Text, AfterValidator(_network)], ...] = Field(
        (), description=_list("networks or patterns of names", "192.0.2.0/24")
    )
    clouds: tuple[_Text, ...] = Field((), description=_list("patterns of clouds", "mycloud"))
    contexts: tuple[_Text, ...] = Field((), description=_list("patterns of contexts", "staging"))
    paths: tuple[FilePath, ...] = Field((), description=_list("paths", "/srv/bundles"))
    variables: tuple[_Text, ...] = Field((), description=_list("patterns of variables", "SITE_*"))
    nspawn: _Switch = False
    ssh_config: _Switch = False
    agent: _Switch = False


class Backup(Declared):
    """Where the backups of the server and of its environments go."""

    directory: Annotated[str, AfterValidator(_directory), Field(description=_DIRECTORY)]
    passphrase_file: FilePath
    volumes: _Switch = True
    every: Period = 300


class Webhook(Declared):
    """Where events are posted; with a secret, each is signed."""

    url: str = Field(pattern=r"^https?://\S+$", description="a URL such as `https://hooks.example.org/gondolier`")
    secret_file: FilePath | None = None
    format: Annotated[str, _one_of(*FORMATS)] | None = Field(None, description=f"one of {', '.join(FORMATS)}")


class ServerSettings(Declared):
    """All settings of a server."""

    certificate: FilePath | None = None
    key: FilePath | None = None
    administrators: tuple[_Administrator, ...] = Field(
        (), description=_list("groups", "platform") + '; one person is {person = "ID"}'
    )
    approval: tuple[_Environments, ...] = Field((), description=_list("patterns of environments", "prod-*"))
    aliases: dict[_Text, tuple[_Text, ...]] = Field(
        {}, description='a list of other names for each name, such as {ada = ["ada-on-github"]}'
    )
    night: str = Field("03:00", pattern=r"^([01][0-9]|2[0-3]):[0-5][0-9]$", description='a time such as "03:00"')
    keep: Integer = Field(14, ge=1, description="a whole number from 1, without quotes")
    days: Integer = Field(60, ge=1, description="a whole number from 1, without quotes")
    alert_after: Period = 30
    oidc: Oidc | None = Field(None, description=_table("oidc"))
    roles: tuple[HeldRole, ...] = Field((), description=_tables("roles"))
    jobs: tuple[CiJob, ...] = Field((), description=_tables("jobs"))
    grants: tuple[Grant, ...] = Field((), description=_tables("grants"))
    backup: Backup | None = Field(None, description=_table("backup"))
    webhook: Webhook | None = Field(None, description=_table("webhook"))

    @model_validator(mode="after")
    def _complete(self) -> Self:
        if (self.certificate is None) != (self.key is None):
            raise invalid_value("both `certificate` and `key`, or neither")
        names = [job.name for job in self.jobs]
        if twice := [name for name in names if names.count(name) > 1]:
            raise invalid_value(f"`jobs` that each have a name of their own; `{twice[0]}` is used twice")
        return self

    def files(self) -> Iterator[tuple[Path, str]]:
        """The files that the server reads, each with the path of its setting."""
        named: dict[Path, str | None] = {
            ("certificate",): self.certificate,
            ("key",): self.key,
            ("oidc", "ca"): self.oidc.ca if self.oidc else None,
            ("oidc", "client_secret_file"): self.oidc.client_secret_file if self.oidc else None,
            ("backup", "passphrase_file"): self.backup.passphrase_file if self.backup else None,
            ("webhook", "secret_file"): self.webhook.secret_file if self.webhook else None,
            **{("jobs", index, "ca"): job.ca for index, job in enumerate(self.jobs)},
        }
        return ((path, file) for path, file in named.items() if file)


def unconfined(read: Callable[..., T], *arguments: object) -> T:
    """Read a file that the settings name; they are the administrator's, so no document's confinement applies."""
    context = copy_context()
    context.run(choose_surroundings, Surroundings())
    return context.run(read, *arguments)


def read_own_secret(file: str) -> str:
    return unconfined(read_secret, SecretReference(file=file))
