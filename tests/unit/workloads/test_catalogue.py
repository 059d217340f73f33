"""Documents with catalogue applications: their expansion, and messages about mistakes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.catalogue import expand_applications, find_mistakes, library
from core.catalogue.library import Library
from core.environment.runs import SCALINGS
from core.model.document import DocumentError, dump, parse
from core.model.environment import Environment
from core.model.scaling import ScalingLimit
from core.model.schema.env_values import GeneratedValue, SecretValue
from core.model.schema.scope import Scope

DOCUMENT = """\
environment: lab
provider: {{kind: nspawn}}
components:
  - {{kind: KubernetesCluster, name: alpha, version: "1.36"}}
  - kind: KubernetesPod
    name: data
    cluster: alpha
    replicas: 1
    applications:
      - {application}
"""


def document(application: str) -> Environment:
    return parse(DOCUMENT.format(application=application), "lab.yaml", extra_check=find_mistakes)


@pytest.fixture(autouse=True)
def user_catalogue(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A separate configuration directory for the test."""
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    library.cache_clear()
    yield tmp_path / "catalogue"
    library.cache_clear()


def expand(application: str) -> Any:
    (pod,) = expand_applications(document(application)).pods()
    return pod.applications[0]


def test_an_entry_supplies_values_missing_in_the_document() -> None:
    expanded = expand("{name: db, catalogue: redis, parameters: {scope: cloud}}")
    assert expanded.image == library().entries["redis"].image
    assert expanded.ports[0].scope is Scope.CLOUD
    assert isinstance(expanded.env["REDIS_PASSWORD"], GeneratedValue)


def test_values_in_the_document_take_precedence() -> None:
    overrides = 'image: "redis:7.4", env: {A: "1"}, volumes: {/data: {kind: temporary}}'
    expanded = expand(f"{{name: db, catalogue: redis, {overrides}}}")
    assert expanded.image == "redis:7.4"
    assert expanded.env.keys() == {"A", "REDIS_PASSWORD"}
    assert expanded.volumes["/data"].kind == "temporary"


def test_users_can_supply_their_own_secret() -> None:
    expanded = expand("{name: db, catalogue: redis, parameters: {password: {file: /etc/redis.secret}}}")
    assert expanded.env["REDIS_PASSWORD"] == SecretValue(file="/etc/redis.secret")


@pytest.mark.parametrize(
    ("application", "message"),
    [
        ("{name: db, catalogue: rediss}", 'catalogue: found "rediss"; .*did you mean `redis`?'),
        ("{name: db, catalogue: redis, parameters: {scop: cloud}}", "unknown parameter `scop`.*did you mean `scope`?"),
        ("{name: db, catalogue: redis, parameters: {scope: near}}", 'scope: found "near"; allowed: one of internal'),
        ("{name: db, catalogue: redis, parameters: {password: hunter2}}", r"password: found a value \(not shown\)"),
        (
            "{name: db}",
            "image: found nothing; allowed: an image reference, such as nginx:1.29, or an entry in `catalogue`",
        ),
        ("{name: db, image: redis, parameters: {a: 1}}", "no parameters, or an entry in `catalogue`"),
    ],
)
def test_mistakes_are_reported_with_line_and_field(application: str, message: str) -> None:
    with pytest.raises(DocumentError) as caught:
        document(application)
    (problem,) = caught.value.problems
    assert re.search(message.replace("?", r"\?"), str(problem))
    assert problem.field.startswith("components[1].applications[0].")
    assert str(problem).startswith("lab.yaml:10: ")
    assert "hunter2" not in str(problem)


def test_user_entries_take_precedence_and_broken_ones_are_reported(user_catalogue: Path) -> None:
    user_catalogue.mkdir()
    user_catalogue.joinpath("mine.yaml").write_text(
        "{id: mine, title: Mine, category: Own, tags: [own], description: Mine, licence: MIT, image: 'mine:1',"
        " application: {ports: [{port: 80}]}}"
    )
    user_catalogue.joinpath("broken.yaml").write_text("{id: broken, title: Broken")
    user_catalogue.joinpath("wrong.yaml").write_text("{id: wrong, title: Wrong}")
    user_catalogue.joinpath("nginx.yaml").write_text(ENTRY.replace("id: mine", "id: nginx"))
    assert expand("{name: a, catalogue: nginx}").image == "mine:1"
    assert expand("{name: a, catalogue: mine}").image == "mine:1"
    assert {Path(trouble.split(":")[0]).name for trouble in library().troubles} == {"broken.yaml", "wrong.yaml"}


ENTRY = """\
id: mine
title: Mine
category: Own
tags: [own]
description: Mine
licence: MIT
image: mine:1
uses: [scope]
parameters:
  country: {title: Country, help: which, default: NO}
application:
  env: {COUNTRY: "${country}", START: 22:22, MODE: 0022}
  ports: [{port: 80, scope: "${scope}"}]
reports: [{port: 80}]
"""


@pytest.mark.parametrize(
    ("name", "encoding"), [("a.yaml", "utf-8"), ("a.yml", "utf-8-sig"), ("a.YAML", "utf-8"), ("a.Yml", "utf-8")]
)
def test_user_entries_are_read_like_documents(user_catalogue: Path, name: str, encoding: str) -> None:
    user_catalogue.mkdir()
    user_catalogue.joinpath(name).write_bytes(ENTRY.replace("\n", "\r\n").encode(encoding))

    expanded = expand("{name: a, catalogue: mine}")

    assert expanded.env == {"COUNTRY": "NO", "START": "22:22", "MODE": "0022"}
    assert expanded.ports[0].scope is Scope.PUBLIC


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("tags: [own]", "tags: own", '4: tags: found "own"; allowed: a list of words'),
        (
            "${country}",
            "${county}",
            "12: application.env.COUNTRY: found the placeholder `${county}`; .*mean `${country}`?",
        ),
        ("[scope]", "[scop]", '8: uses[0]: found "scop"; allowed: one of scope, administration, .*did you mean'),
        ("image: mine:1", "image: “mine:1”", "7: image: found `“` (left double quotation mark, U+201C) in column 8"),
        ("default: NO", "kind: flag, default: NO", '10: parameters.country.default: found "NO"; allowed: true or f'),
        ("help: which", "help: which, pattern: '['", "10: parameters.country.pattern: found an invalid pattern"),
        ("{port: 80}]", '{port: 80, text: "{adress}"}]', '14: reports[0].text: found "{adress}"; allowed: a text wh'),
        (
            "title: Mine",
            "title: Our\u00a0site",
            '2: title: found "Our�site" with a character that looks like',
        ),
        (
            "title: Mine",
            'title: "a\\nb"',
            '2: title: found "a�b" with a character that cannot be seen',
        ),
        ("title: Mine", "title: 'Mine", "2: document: found quotes that are not closed"),
        ("title: Mine", "title: Gr\udcfc\udcdfe", "2: document: found text that is not valid UTF-8 (byte 19"),
    ],
)
def test_an_invalid_user_entry_is_left_out_and_reported(user_catalogue: Path, old: str, new: str, message: str) -> None:
    assert old in ENTRY
    user_catalogue.mkdir()
    user_catalogue.joinpath("a.yaml").write_bytes(ENTRY.replace(old, new, 1).encode(errors="surrogateescape"))

    (trouble,) = library().troubles

    assert "mine" not in library().entries
    assert all(part in trouble for part in f"{user_catalogue / 'a.yaml'}:{message}".split(".*"))


def test_a_wrong_field_in_a_packages_entry_is_reported_like_in_documents() -> None:
    loaded = Library()
    loaded.add("package", yaml.safe_load(ENTRY.replace("uses: [scope]\n", "").replace("[own]", "own")))
    loaded.add("package", yaml.safe_load(ENTRY))
    assert loaded.troubles == [
        "package: tags: wrong or missing; allowed: a list of words",
        "package: uses: unknown field",
    ]


def test_titles_can_contain_zero_width_joiners(user_catalogue: Path) -> None:
    user_catalogue.mkdir()
    user_catalogue.joinpath("a.yaml").write_text(ENTRY.replace("Mine", "👩‍🔧 می‌خواهم", 1), encoding="utf-8")

    assert library().entries["mine"].title == "👩‍🔧 می‌خواهم"


def test_a_packages_entry_with_an_unknown_placeholder_is_left_out() -> None:
    loaded = Library()
    loaded.add("package", yaml.safe_load(ENTRY.replace("uses: [scope]\n", "")))
    assert loaded.entries == {}
    assert loaded.troubles[0].startswith("package: application.ports[0].scope: found the placeholder `${scope}`")


def test_an_invalid_entry_does_not_affect_others() -> None:
    loaded = Library()
    loaded.add("here", ["not", "an", "entry"])
    assert loaded.entries == {}
    assert len(loaded.troubles) == 1
    loaded.add(
        "there",
        yaml.safe_load(
            ENTRY.replace("uses: [scope]\n", "")
            .replace("${scope}", "public")
            .replace("NO", "no-where")
            .replace("22:22", "a")
            .replace("0022", "b")
        ),
    )
    assert (list(loaded.entries), len(loaded.troubles)) == (["mine"], 1)


def test_the_document_is_not_changed_by_expansion() -> None:
    declared = document("{name: db, catalogue: redis}")
    text = dump(declared)
    assert dump(expand_applications(declared)) != text
    assert dump(declared) == text
    assert "catalogue: redis" in text


@pytest.mark.parametrize(
    ("application", "default"),
    [
        ("{name: db, catalogue: postgresql}", 1),
        ("{name: db, image: db, volumes: {/data: {kind: claim, claim: data}}}", 1),
        ("{name: db, image: db, volumes: {/data: {kind: claim, claim: data, read_only: true}}}", 2),
        ("{name: db, catalogue: redis, volumes: {/data: {kind: temporary}}}", 2),
        ("{name: site, catalogue: nginx}", 2),
    ],
)
@pytest.mark.parametrize("declared_value", [None, 1, 2])
def test_a_writable_claim_makes_one_replica_the_default(
    application: str, default: int, declared_value: int | None
) -> None:
    text = DOCUMENT.format(application=application).replace(
        "replicas: 1", f"replicas: {declared_value}" if declared_value else ""
    )
    for environment in (parse(text), parse(dump(parse(text)))):
        assert expand_applications(environment).pods()[0].replicas == (declared_value or default)
        if default == 1:
            with pytest.raises(ScalingLimit, match="data has one writer"):
                SCALINGS["scale-pod-up"](environment, "data")
        else:
            assert SCALINGS["scale-pod-up"](environment, "data").pods()[0].replicas == (declared_value or default) + 1


def test_ports_that_a_document_takes_from_an_entry_stay_away_when_it_is_written() -> None:
    reparsed = parse(dump(document("{name: db, catalogue: redis, ports: []}")))
    assert expand_applications(reparsed).pods()[0].applications[0].ports == ()
