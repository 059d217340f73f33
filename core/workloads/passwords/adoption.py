"""Takes the credentials of a Docker host's volumes from the containers that another home has left there."""

from __future__ import annotations

from core.engine.step import Report
from core.model.databases import database_of
from core.model.schema.container import Application
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.env_values import GeneratedValue
from core.store.vault import ChangedVault, Vault
from core.workloads.docker import labels
from core.workloads.docker.engine import Engine
from core.workloads.passwords.on_hosts import Details, given_values, written_volumes
from core.workloads.passwords.records import PasswordRecord


async def adopt_credentials(
    engine: Engine, environment: str, host: DockerStandaloneHost, vault: Vault, report: Report
) -> None:
    """Each application gets those of the `environment`'s container that writes to its volume, or of its namesake."""
    containers = (each for each in await engine.containers_of(environment) if not each.aside)
    former = [details for each in containers if (details := await engine.find_container(each.name))]
    for application in host.applications:
        users = [details for details in former if written_volumes(details) & application.writable_claims]
        named = (each for each in users if each["Config"]["Labels"].get(labels.APPLICATION) == application.name)
        if details := next(named, None) or next(iter(users), None):
            values = await _values(engine, details)
            _adopt_logins(vault, host, application, values)
            if names := _adopt_generated(vault, host, application, values):
                report(f"{application.name} keeps the {', '.join(names)} of the data in its volume")


async def _values(engine: Engine, details: Details) -> dict[str, str]:
    variables = await given_values(engine, details, ())
    paths = [path for name, path in variables.items() if name.endswith(("PASSWORD_FILE", "USER_FILE"))]
    return await given_values(engine, details, paths)


def _adopt_logins(vault: Vault, host: DockerStandaloneHost, application: Application, values: dict[str, str]) -> None:
    if (database := database_of(application)) and (logins := database.logins(values)):
        record = PasswordRecord(vault, host.name, database.data)
        record.settle(logins, "unchecked")
        if database.needs_former_password:
            record.remember(login.password for login in logins)


def _adopt_generated(
    vault: Vault, host: DockerStandaloneHost, application: Application, values: dict[str, str]
) -> list[str]:
    names = [name for name, value in application.env.items() if isinstance(value, GeneratedValue) and values.get(name)]
    changed = ChangedVault(vault)
    for name in names:
        changed.replace(host.name, application.name, name, values[name])
        for claim in application.writable_claims:
            changed.replace_for_claim(host.name, claim, name, values[name])
    changed.write()
    return names
