"""Each volume that a service's image declares gets a place, so the converted document is not refused."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.compose.converting import Spec, converted, write

DATA = "/var/lib/postgresql/data"


def kinds(application: Spec) -> dict[str, str]:
    return {path: volume["kind"] for path, volume in application.get("volumes", {}).items()}


def mount(target: str, **fields: bool) -> Spec:
    return {"type": "volume", "source": "rows", "target": target, **fields}


@pytest.mark.parametrize("docker", [False, True])
def test_a_volume_that_the_file_does_not_name_becomes_a_claim(docker: bool) -> None:
    result = converted({"db": {"image": "postgres:17"}}, docker=docker)
    assert (kinds(result["db"]), result["db"]["volumes"][DATA]["claim"]) == ({DATA: "claim"}, "db-data")
    assert f"db: {DATA}, a volume of its image, is the claim db-data" in result.said("changed")


@pytest.mark.parametrize("target", [DATA, "/var/lib/postgresql"])
def test_a_volume_at_or_above_it_is_enough(target: str) -> None:
    result = converted({"db": {"image": "postgres:17", "volumes": [mount(target)]}})
    assert kinds(result["db"]) == {target: "claim"}


def test_a_volume_below_it_or_a_read_only_one_is_not() -> None:
    below = converted({"db": {"image": "postgres:18", "volumes": [mount(DATA)]}})
    assert kinds(below["db"]) == {DATA: "claim", "/var/lib/postgresql": "claim"}
    read_only = converted({"db": {"image": "postgres:17", "volumes": [mount("/var/lib", read_only=True)]}})
    assert not read_only["db"]["volumes"][DATA].get("read_only")


def test_replicas_do_not_share_what_each_had_for_itself() -> None:
    result = converted({"cache": {"image": "redis:7", "deploy": {"replicas": 3}}})
    assert (kinds(result["cache"]), result.conversion.replicas["cache"]) == ({"/data": "temporary"}, 3)


@pytest.mark.parametrize(
    ("dockerfile", "target", "expected"),
    [
        ("FROM postgres:17", "", {DATA: "claim"}),
        ('FROM scratch\nVOLUME ["/a", "/b/"]\nVOLUME /c /d', "", dict.fromkeys(["/a", "/b", "/c", "/d"], "claim")),
        ("FROM redis:7 AS tools\nVOLUME /cache\nFROM node\nCOPY --from=tools /a /a", "", {}),
        ("FROM node AS base\nVOLUME /a\nFROM base AS web\nFROM base\nVOLUME /b", "web", {"/a": "claim"}),
        ("FROM node\nVOLUME /app/node_modules", "", {"/app/node_modules": "temporary"}),
    ],
)
def test_a_build_has_the_volumes_of_its_last_stage(
    tmp_path: Path, dockerfile: str, target: str, expected: dict[str, str]
) -> None:
    write(tmp_path, {"Dockerfile": dockerfile})
    build = {"context": str(tmp_path)} | ({"target": target} if target else {})
    assert kinds(converted({"web": {"build": build}}, tmp_path)["web"]) == expected
