"""The document's databases with their passwords, and the values in which applications have these."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from urllib.parse import unquote, unquote_plus

from core.model.databases import Database, Login, database_of
from core.model.ports.connections import ApplicationHost, Unit, deployment_unit, find_target, scope_id
from core.model.schema.container import Application
from core.model.schema.env_values import ConnectionValue, SharedValue
from core.support.errors import Refusal, Unknown
from core.workloads.passwords.records import PasswordRecord
from core.workloads.variable_expansion import expand_variables
from core.workloads.variables import Resolver, Value, ValueSources, text_of


@dataclass(frozen=True, slots=True)
class Declared:
    """An application of the document."""

    sources: ValueSources
    host: ApplicationHost
    application: Application

    @property
    def unit(self) -> Unit:
        return deployment_unit(self.host, self.application)

    @property
    def title(self) -> str:
        return f"{self.host.name}/{self.application.name}"

    def values(self, *, generate: bool = False) -> dict[str, Value]:
        """Its variables, and its files by path, as far as they can be known now; other steps say why some cannot."""
        resolver = Resolver(self.sources, self.host, generate=generate)
        values = dict[str, Value](self.application.file_texts)
        for name, value in self.application.env.items():
            with suppress(Unknown, Refusal):
                values |= {} if isinstance(value, ConnectionValue) else {name: resolver.value(self.application, name)}
        with suppress(Refusal):
            values |= resolver.secret_files(self.application)
        return values

    def texts(self, *, generate: bool = False) -> dict[str, str]:
        """The same as its container sees them."""
        values = self.values(generate=generate)
        return {name: text_of(value) for name, value in (values | expand_variables(values)).items()}


@dataclass(frozen=True, slots=True)
class Server(Declared):
    """An application that is a database."""

    database: Database

    @property
    def record(self) -> PasswordRecord:
        return PasswordRecord(self.sources.vault, scope_id(self.host), self.database.data)

    def logins(self, *, generate: bool = False) -> list[Login]:
        return self.database.logins(self.texts(generate=generate))

    @property
    def is_readable(self) -> bool:
        """Whether all of the secrets that make up its logins are at hand."""
        texts = self.texts()
        files = (texts.get(name, "") for name in self.database.variables if name.endswith("_FILE"))
        return texts.keys() >= {*self.database.variables, *(path for path in files if path in self.application.files)}

    @property
    def is_changing(self) -> bool:
        """Whether its clients may have other passwords than the document."""
        settled = self.record.settled
        return settled is None or settled.marks != self.record.marks_of(self.logins())

    def clients(self, candidates: Iterable[Declared]) -> list[Declared]:
        """The applications that have one of its passwords, itself among them."""
        passwords = [login.password for login in self.logins()]
        return [each for each in candidates if self._is_shared_with(each) or holding(each.values(), passwords)]

    def _is_shared_with(self, client: Declared) -> bool:
        """A password that is yet to be generated has no text to look for."""
        shared = (value for value in client.application.env.values() if isinstance(value, SharedValue))
        own = (value for value in shared if value.variable in self.database.variables)
        targets = (find_target(self.sources.declaration, client.host, value) for value in own)
        return client.title == self.title or (self.host, self.application) in targets


def declared_applications(sources: ValueSources) -> list[Declared]:
    return [Declared(sources, host, application) for _, host, application in sources.declaration.applications()]


def declared_servers(sources: ValueSources) -> Iterator[Server]:
    for _, host, application in sources.declaration.applications():
        if database := database_of(application):
            yield Server(sources, host, application, database)


def holding(values: Mapping[str, Value], passwords: Sequence[str]) -> list[str]:
    """The names of the values that are one of the passwords, or have it in a URL or among other settings."""
    return [name for name, value in values.items() if any(holds(text_of(value), each) for each in passwords)]


def holds(text: str, password: str) -> bool:
    """A password like "postgres" is also a URL's scheme, user and host; there, it does not count."""
    pattern = rf"(?:^|[:=\s'\">]){re.escape(password)}(?:$|[@&;,\s'\"<])"
    return any(re.search(pattern, form) for form in (text, unquote(text), unquote_plus(text)))
