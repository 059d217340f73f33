"""What the common images with volumes declare, for simulated machines and for a registry that cannot be asked.

Sources: the Dockerfiles of docker-library, and of each other publisher's own repository.
"""

from __future__ import annotations

import re

from core.model.images.facts import ImageFacts
from core.model.schema.image_names import full_name

_POSTGRES = r"(postgres:|postgis/postgis:|pgvector/pgvector:(.*-)?pg|timescale/timescaledb:.*-pg)"

_IMAGES = {
    rf"{_POSTGRES}(9|1[0-7])\b": ImageFacts(("/var/lib/postgresql/data",), ports=("5432",)),
    _POSTGRES: ImageFacts(("/var/lib/postgresql",), ports=("5432",)),
    "mysql:": ImageFacts(("/var/lib/mysql",), ports=("3306", "33060")),
    "mariadb:": ImageFacts(("/var/lib/mysql",), ports=("3306",)),
    "mongo:": ImageFacts(("/data/configdb", "/data/db"), ports=("27017",)),
    r"redis:([1-7]|8\.[0-4])\b": ImageFacts(("/data",), ports=("6379",)),
    r"influxdb:2\b": ImageFacts(("/etc/influxdb2", "/var/lib/influxdb2"), ports=("8086",)),
    "crate:": ImageFacts(("/data",), ports=("4200", "4300", "5432")),
    "cassandra:": ImageFacts(("/var/lib/cassandra",), ports=("7000", "7001", "7199", "9042", "9160")),
    "couchdb:": ImageFacts(("/opt/couchdb/data",), ports=("4369", "5984", "9100")),
    "neo4j:": ImageFacts(("/data", "/logs"), ports=("7473", "7474", "7687")),
    "clickhouse/clickhouse-server:": ImageFacts(("/var/lib/clickhouse",), ports=("8123", "9000", "9009")),
    "zookeeper:": ImageFacts(("/data", "/datalog", "/logs"), ports=("2181", "2888", "3888", "8080")),
    "rabbitmq:": ImageFacts(("/var/lib/rabbitmq",), ports=("4369", "5671", "5672", "15691", "15692", "25672")),
    "minio/minio:": ImageFacts(("/data",), ports=("9000",)),
    "prom/prometheus:": ImageFacts(("/prometheus",), "nobody", ("9090",)),
    "registry:": ImageFacts(("/var/lib/registry",), ports=("5000",)),
    "jenkins/jenkins:": ImageFacts(("/var/jenkins_home",), "jenkins", ("8080", "50000")),
    "codeberg.org/forgejo/forgejo:.*rootless": ImageFacts(("/var/lib/gitea",), "1000:1000", ("2222", "3000")),
    "vaultwarden/server:": ImageFacts(("/data",), ports=("80",)),
    "ghost:": ImageFacts(("/var/lib/ghost/content",), ports=("2368",)),
    "(wordpress|nextcloud):.*fpm": ImageFacts(("/var/www/html",), ports=("9000",)),
    "(wordpress|nextcloud):": ImageFacts(("/var/www/html",), ports=("80",)),
}
"""By a pattern for the beginning of the name, without Docker Hub's; the first that matches counts."""


def well_known_facts(image: str) -> ImageFacts | None:
    """The facts of a common image. A digest does not tell its version, so only a tag before it counts."""
    name, at, _ = image.partition("@")
    if at and ":" not in name.rpartition("/")[2]:
        return None
    name = full_name(name).removeprefix("docker.io/").removeprefix("library/")
    return next((facts for pattern, facts in _IMAGES.items() if re.match(pattern, name)), None)
