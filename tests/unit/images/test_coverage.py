"""Which of an application's volumes holds the data at a `VOLUME` of its image."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from core.model.images.coverage import claim_line, nested_volumes, temporary_line, uncovered_volumes
from core.model.images.facts import ImageFacts, parse_facts
from core.model.images.well_known import well_known_facts
from core.model.schema.container import Application
from core.support.errors import Refusal

CLAIM = {"kind": "claim", "claim": "rows"}
TEMPORARY = {"kind": "temporary"}
FACTS = ImageFacts(("/var/lib/db/data",))


def application(volumes: dict[str, Any]) -> Application:
    return Application.model_validate({"name": "db", "image": "db:1", "volumes": volumes})


@pytest.mark.parametrize(
    ("volumes", "subdirectories", "is_refused"),
    [
        ({}, [], True),
        ({"/var/lib/db/data": CLAIM}, [], False),
        ({"/var/lib/db/data": TEMPORARY}, [], False),
        ({"/var/lib/db": CLAIM}, ["data"], False),
        ({"/var": {"kind": "host-path", "path": "/srv/db"}}, ["lib/db/data"], False),
        ({"/var": CLAIM, "/var/lib": TEMPORARY}, [], False),
        ({"/var": TEMPORARY, "/var/lib": CLAIM}, ["db/data"], False),
        ({"/var/lib/db": CLAIM | {"read_only": True}}, [], True),
        ({"/var/lib/db/data/base": CLAIM}, [], True),
        ({"/var/lib/db/da": CLAIM}, [], True),
    ],
)
def test_the_innermost_volume_decides(volumes: dict[str, Any], subdirectories: list[str], is_refused: bool) -> None:
    assert [each.subdirectory for each in nested_volumes(application(volumes), FACTS)] == subdirectories
    assert uncovered_volumes(application(volumes), FACTS) == (list(FACTS.volumes) if is_refused else [])


@pytest.mark.parametrize("path", ["/data", "/My Data/#1", "/dätä", "/" + "long-" * 30])
def test_the_printed_lines_cover_the_volume(path: str) -> None:
    for line in (claim_line("shop", application({}), path, "1000:1000"), temporary_line(path)):
        assert uncovered_volumes(application(yaml.safe_load(line)), ImageFacts((path,))) == []


def test_the_printed_claim_belongs_to_the_user_of_the_image() -> None:
    assert claim_line("db", application({}), "/data", "1000:1000").endswith("claim: db-data, size: 10Gi, owner: 1000}")


def test_paths_are_read_as_a_runtime_reads_them() -> None:
    volumes: dict[str, Any] = {"/data/": {}, "data": {}, "//a/./b": {}, "/": {}}
    settings: dict[str, Any] = {"Volumes": volumes, "User": "70", "ExposedPorts": {"53/udp": {}}, "Env": None}
    assert parse_facts(settings, "db:1") == ImageFacts(("/a/b", "/data"), "70", ("53/udp",))
    assert parse_facts(None, "db:1") == parse_facts({"Volumes": None}, "db:1") == ImageFacts()
    with pytest.raises(Refusal, match="configuration is not valid"):
        parse_facts({"Volumes": ["/data"]}, "db:1")


@pytest.mark.parametrize(
    ("image", "volumes"),
    [
        ("postgres:17.2-alpine", ("/var/lib/postgresql/data",)),
        ("docker.io/library/postgres:18", ("/var/lib/postgresql",)),
        ("postgres", ("/var/lib/postgresql",)),
        (f"postgres:16@sha256:{'0' * 64}", ("/var/lib/postgresql/data",)),
        (f"postgres@sha256:{'0' * 64}", None),
        ("registry.example.org/postgres:17", None),
        ("bitnami/postgres:17", None),
    ],
)
def test_only_the_publishers_own_name_is_well_known(image: str, volumes: tuple[str, ...] | None) -> None:
    facts = well_known_facts(image)
    assert (facts.volumes if facts else None) == volumes
