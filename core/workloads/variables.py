"""Resolves the values of applications' variables: texts, secrets, and addresses of other applications."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from core.model.ports.connections import ApplicationHost, find_target, required_scope
from core.model.ports.endpoint import LOOPBACK, Endpoint, nearest
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.env_values import ConnectionValue, EnvValue, GeneratedValue, SecretValue, SharedValue
from core.model.schema.pod import KubernetesPod
from core.store.vault import UNMARKED, MarkedSecret, Vault
from core.support.errors import Unknown
from core.workloads.credentials import Credential, PreviousDocuments, no_documents

Value = str | MarkedSecret
Variables = Mapping[str, Mapping[str, Value]]
"""The values of a component's applications, by application and variable.

The secret files are among them, by their paths, so that what hides or compares secrets does so for files too.
"""

NOT_GENERATED = MarkedSecret("", UNMARKED)
"""Placeholder in plans for a credential that the run will generate."""


@dataclass(frozen=True, slots=True)
class ValueSources:
    """The sources of variables' values: the document, the recorded endpoints by component, and the secrets.

    `last_address` returns the address last used for a connection, by "component/application/variable"; it is reused
    while it is valid. `last_hook_digest` returns the digest for which an application's hooks were last called, by
    "component/application". `previous_documents` returns the documents of earlier deployments.
    """

    declaration: Declaration
    recorded: Callable[[str], Sequence[Endpoint]]
    vault: Vault
    last_address: Callable[[str], str | None] = lambda key: None
    save_address: Callable[[str, str], None] = lambda key, value: None
    last_hook_digest: Callable[[str], str | None] = lambda key: None
    save_hook_digest: Callable[[str, str], None] = lambda key, value: None
    previous_documents: PreviousDocuments = no_documents


class Resolver:
    """Resolves one component's variables; `generate` allows it to create credentials, which a plan must not do.

    Raises (every method):
        Unknown: an application that a variable refers to is not deployed yet.
        Refusal: a secret is not where the document says.
    """

    def __init__(self, sources: ValueSources, host: ApplicationHost, *, generate: bool) -> None:
        self._sources = sources
        self._host = host
        self._generate = generate
        if generate:
            sources.vault.prepare()

    def all(self, applications: Iterable[Application]) -> dict[str, dict[str, Value]]:
        """The values of these applications."""
        return {application.name: self.of(application) for application in applications}

    def of(self, application: Application) -> dict[str, Value]:
        """The values of one application, by variable, and its secret files by path."""
        variables = {name: self._value(self._host, application, name) for name in sorted(application.env)}
        return variables | self.secret_files(application)

    def secret_files(self, application: Application) -> dict[str, Value]:
        """The application's secret files, by path."""
        return {path: self._sources.vault.read_file(secret) for path, secret in application.secret_files.items()}

    def value(self, application: Application, name: str) -> Value:
        """The value of one variable."""
        return self._value(self._host, application, name)

    def generated(self, application: Application) -> dict[str, str]:
        """The application's own generated credentials that exist, by variable."""
        specs = {name: value for name, value in application.env.items() if isinstance(value, GeneratedValue)}
        secrets = {name: self._generated(self._host, application, name, spec) for name, spec in specs.items()}
        return {name: secret.text for name, secret in secrets.items() if secret is not NOT_GENERATED}

    def reached(self, value: ConnectionValue) -> tuple[str, int]:
        """The address and port of a connection's target, as seen from the component's containers."""
        return self._nearest(self._host, *self._target(self._host, value), value)

    def _value(self, host: ApplicationHost, application: Application, name: str) -> Value:
        value: EnvValue = application.env[name]
        match value:
            case SecretValue():
                return self._sources.vault.read(value)
            case GeneratedValue():
                return self._generated(host, application, name, value)
            case SharedValue():
                return self._value(*self._target(host, value), value.variable)
            case ConnectionValue():
                return self._connection(host, application, name, value)
        return value

    def _generated(
        self, host: ApplicationHost, application: Application, name: str, value: GeneratedValue
    ) -> MarkedSecret:
        sources = self._sources
        credential = Credential(sources.vault, sources.declaration, sources.previous_documents, host, application, name)
        return credential.get_or_generate(value) if self._generate else credential.find() or NOT_GENERATED

    def _connection(self, host: ApplicationHost, application: Application, name: str, value: ConnectionValue) -> str:
        owner, target = self._target(host, value)
        return format_endpoint(
            value, *self._nearest(host, owner, target, value, f"{host.name}/{application.name}/{name}")
        )

    def _nearest(
        self,
        host: ApplicationHost,
        owner: ApplicationHost,
        target: Application,
        value: ConnectionValue,
        key: str = "",
    ) -> tuple[str, int]:
        """The nearest endpoint; with a `key`, the previously used one is preferred if it is equally near."""
        if owner.name == host.name and isinstance(host, KubernetesPod):
            return LOOPBACK, value.port
        endpoints = [endpoint for endpoint in self._sources.recorded(owner.name) if endpoint.application == target.name]
        last_address = self._sources.last_address(key) if key else None
        chosen = nearest(endpoints, required_scope(host, owner), value.port, value.protocol, kept=last_address)
        if chosen is None:
            raise Unknown(f"the address of {owner.name}/{target.name}")
        if self._generate and key and last_address != chosen.place:
            self._sources.save_address(key, chosen.place)
        return chosen.address, chosen.port

    def _target(
        self, host: ApplicationHost, value: ConnectionValue | SharedValue
    ) -> tuple[ApplicationHost, Application]:
        target = find_target(self._sources.declaration, host, value)
        if target is None:
            raise Unknown(f"application {value.component or host.name}/{value.application}")
        return target


def is_file(name: str) -> bool:
    """Whether a name among an application's values is a file's path, which no variable's name can be."""
    return name.startswith("/")


def format_endpoint(value: ConnectionValue, address: str, port: int) -> str:
    """The requested part of an endpoint, as text."""
    match value.part:
        case "host":
            return address
        case "port":
            return str(port)
        case "url":
            return f"{value.scheme}://{address}:{port}"
    return f"{address}:{port}"


def text_of(value: Value) -> str:
    return value.text if isinstance(value, MarkedSecret) else value
