"""The servers whose images read a password only into an empty data directory, and their logins in a document.

Sources: `docker-entrypoint.sh` of docker-library's postgres, mysql, mongo and influxdb, and of MariaDB/mariadb-docker;
rabbitmq.com/docs/access-control, "Default Virtual Host and User"; the descriptions of the other images.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal

from core.model.host_data import is_within
from core.model.schema.container import Application, ClaimVolume

Dialect = Literal["postgresql", "mysql"]


@dataclass(frozen=True, slots=True)
class Account:
    """The variables with an account's password and name; of several, the first that is set counts.

    Each has a twin that ends in `_FILE`, and names a file with the value.
    """

    passwords: tuple[str, ...]
    users: tuple[str, ...] = ()
    default_user: str = ""


@dataclass(frozen=True, slots=True)
class Engine:
    """A server, known by a volume in its data `directory`, or by the last part of its image's name.

    Gondolier can change passwords only in those with a `dialect`.
    """

    title: str
    programs: tuple[str, ...]
    directory: str
    accounts: tuple[Account, ...]
    dialect: Dialect | None = None


def _with_fixed_passwords(title: str, programs: str, directory: str, *passwords: str) -> Engine:
    return Engine(title, tuple(programs.split()), directory, tuple(Account((name,)) for name in passwords))


ENGINES = (
    Engine(
        "PostgreSQL",
        ("postgres", "postgis", "pgvector", "pgvecto-rs", "timescaledb", "timescaledb-ha"),
        "/var/lib/postgresql",
        (Account(("POSTGRES_PASSWORD",), ("POSTGRES_USER",), "postgres"),),
        "postgresql",
    ),
    Engine(
        "MariaDB or MySQL",
        ("mariadb", "mysql", "mysql-server", "percona", "percona-server"),
        "/var/lib/mysql",
        (
            Account(("MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"), (), "root"),
            Account(("MARIADB_PASSWORD", "MYSQL_PASSWORD"), ("MARIADB_USER", "MYSQL_USER")),
        ),
        "mysql",
    ),
    _with_fixed_passwords("PostgreSQL", "", "/bitnami/postgresql", "POSTGRESQL_PASSWORD", "POSTGRES_PASSWORD"),
    _with_fixed_passwords("MariaDB", "", "/bitnami/mariadb", "MARIADB_ROOT_PASSWORD", "MARIADB_PASSWORD"),
    _with_fixed_passwords("MySQL", "", "/bitnami/mysql", "MYSQL_ROOT_PASSWORD", "MYSQL_PASSWORD"),
    _with_fixed_passwords("MongoDB", "", "/bitnami/mongodb", "MONGODB_ROOT_PASSWORD", "MONGODB_PASSWORD"),
    _with_fixed_passwords("MongoDB", "mongo mongodb-community-server", "/data/db", "MONGO_INITDB_ROOT_PASSWORD"),
    _with_fixed_passwords("RabbitMQ", "rabbitmq", "/var/lib/rabbitmq", "RABBITMQ_DEFAULT_PASS"),
    _with_fixed_passwords(
        "InfluxDB",
        "influxdb",
        "/var/lib/influxdb2",
        "DOCKER_INFLUXDB_INIT_PASSWORD",
        "DOCKER_INFLUXDB_INIT_ADMIN_TOKEN",
    ),
    _with_fixed_passwords("InfluxDB", "", "/var/lib/influxdb", "INFLUXDB_ADMIN_PASSWORD", "INFLUXDB_USER_PASSWORD"),
    _with_fixed_passwords("Neo4j", "neo4j", "/var/lib/neo4j", "NEO4J_AUTH"),
    _with_fixed_passwords("SQL Server", "azure-sql-edge", "/var/opt/mssql", "MSSQL_SA_PASSWORD", "SA_PASSWORD"),
    _with_fixed_passwords("Grafana", "grafana", "/var/lib/grafana", "GF_SECURITY_ADMIN_PASSWORD"),
)

_SERVERS = ("postgres", "mariadbd", "mysqld", "mongod", "rabbitmq-server", "influxd", "neo4j")


@dataclass(frozen=True, slots=True)
class Login:
    """An account with the password in a `variable`, or in the file that this names."""

    variable: str
    user: str
    password: str = field(repr=False)

    @property
    def account(self) -> str:
        return self.user or self.variable


@dataclass(frozen=True, slots=True)
class Database:
    """An application that is such a server; its `data` is a claim's name, or a host path."""

    engine: Engine
    application: Application
    data: str

    @property
    def variables(self) -> list[str]:
        """The declared variables that make up its logins."""
        names = (name for account in self.engine.accounts for name in (*account.passwords, *account.users))
        return [form for name in names for form in (name, f"{name}_FILE") if form in self.application.env]

    @property
    def needs_former_password(self) -> bool:
        """Whether even the server's own container needs a password; PostgreSQL's does after `initdb --auth`."""
        return self.engine.dialect == "mysql" or "auth" in str(self.application.env.get("POSTGRES_INITDB_ARGS", ""))

    def logins(self, values: Mapping[str, str]) -> list[Login]:
        """The logins by these `values` of variables, and of files by their paths."""
        return list(_logins(self.engine, values))


def _logins(engine: Engine, values: Mapping[str, str]) -> Iterator[Login]:
    for account in engine.accounts:
        variable, password = _first_value(account.passwords, values)
        user = _first_value(account.users, values)[1] or account.default_user
        if password and (user or not account.users):
            yield Login(variable, user, password)


def _first_value(names: tuple[str, ...], values: Mapping[str, str]) -> tuple[str, str]:
    """The entry points read a file through the shell, which drops the line ends at its end."""
    texts = {name: values.get(name) or values.get(values.get(f"{name}_FILE", ""), "").rstrip("\n") for name in names}
    return next(((name, text) for name, text in texts.items() if text), ("", ""))


def database_of(application: Application) -> Database | None:
    """The server that an application is, if it has a password and keeps its data.

    Variables alone prove nothing: clients often get the same file of them.
    """
    for find in (_data_in_directory, _data_of_program):
        databases = (Database(engine, application, data) for engine in ENGINES if (data := find(engine, application)))
        if database := next(filter(_has_password, databases), None):
            return database
    return None


def _has_password(database: Database) -> bool:
    passwords = {name for account in database.engine.accounts for name in account.passwords}
    return any(name.removesuffix("_FILE") in passwords for name in database.variables)


def _data_in_directory(engine: Engine, application: Application) -> str:
    inside = (data for path, data in _written_data(application).items() if is_within(path, engine.directory))
    return next(inside, "")


def _data_of_program(engine: Engine, application: Application) -> str:
    """The same image also runs clients, such as a loop of dumps; those have another command."""
    first = next(iter((*application.entrypoint, *application.command)), "-")
    runs_server = first.startswith("-") or first.rpartition("/")[2] in _SERVERS
    if program_of(application.image) not in engine.programs or not runs_server:
        return ""
    written = _written_data(application)
    around = (data for path, data in written.items() if is_within(engine.directory, path))
    return next(around, "") or next(iter(written.values()), "")


def _written_data(application: Application) -> dict[str, str]:
    volumes = sorted(application.writable_volumes.items())
    return {path: volume.claim if isinstance(volume, ClaimVolume) else volume.path for path, volume in volumes}


def program_of(image: str) -> str:
    """The last part of an image's name, without tag and digest."""
    return image.partition("@")[0].rpartition("/")[2].partition(":")[0]
