"""The writers of volumes, and the owners of claims and files."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from core.model.document import parse
from core.model.images.facts import ImageFacts
from tests.unit.compose.converting import Spec, bind, converted, write

DATA = "/var/lib/postgresql/data"


def volume(target: str, source: str = "files", **fields: bool) -> Spec:
    return {"type": "volume", "source": source, "target": target, **fields}


@pytest.mark.parametrize("docker", [False, True])
@pytest.mark.parametrize("mount", [volume("/uploads"), bind("/srv/uploads", "/uploads")])
def test_a_volume_with_several_writers_is_shared(mount: Spec, docker: bool) -> None:
    def shared(*specs: Spec) -> list[bool]:
        result = converted({f"web{number}": spec for number, spec in enumerate(specs)}, docker=docker)
        return ["shared" in each["volumes"]["/uploads"] for each in result.conversion.applications]

    writer, reader = {"volumes": [mount]}, {"volumes": [mount | {"read_only": True}]}
    assert (shared(writer, writer, reader), shared(writer, reader)) == ([True, True, False], [False, False])
    assert shared(writer | {"scale": 2}) == [not docker]


@pytest.mark.parametrize("docker", [False, True])
@pytest.mark.parametrize(
    ("image", "other", "is_alone"),
    [("postgres:17", "crond -f", True), ("shop", "chown 1 /rows", True), ("shop", "crond -f", False)],
)
def test_a_store_never_runs_twice_on_a_shared_volume(image: str, other: str, is_alone: bool, docker: bool) -> None:
    helper = {"image": "postgres:17", "command": ["sh", "-c", other], "volumes": [volume("/rows")]}
    result = converted({"helper": helper, "store": {"image": image, "volumes": [volume(DATA)]}}, docker=docker)
    applications = {each.name: each for _, _, each in parse(result.text).applications()}
    assert (bool(applications["store"].exclusive_volumes), result.said("left out")) == (is_alone, "")
    assert applications["helper"].writable_volumes["/rows"].shared


def test_a_database_on_a_volume_has_one_replica() -> None:
    result = converted({"db": {"image": "postgres:17", "scale": 2, "volumes": [volume(DATA)]}})
    assert ("shared" in result.text, result.conversion.replicas["db"]) == (False, 1)
    assert "all but one of 2 replicas" in result.said("left out")


@pytest.mark.parametrize(
    ("spec", "facts", "owner"),
    [
        ({"image": "postgres:17", "user": "postgres"}, None, 999),
        ({"image": "postgres:17"}, None, None),
        ({}, ImageFacts(user="1001:0", entrypoint=("/start.sh",)), 1001),
        ({}, ImageFacts(user="keeper", command=("sh",)), "keeper"),
        ({"user": "0"}, ImageFacts(user="1001", entrypoint=("/start.sh",)), None),
        ({}, ImageFacts(user="65532", entrypoint=("/program",)), None),
    ],
)
def test_a_new_claim_is_its_users_if_the_image_has_a_shell(
    spec: Spec, facts: ImageFacts | None, owner: int | str | None
) -> None:
    result = converted({"db": spec | {"volumes": [volume(DATA)]}}, images={"example/app:1": facts} if facts else {})
    assert result["db"]["volumes"][DATA].get("owner") == owner


@pytest.mark.parametrize("docker", [False, True])
def test_a_private_key_stays_private_and_is_its_readers(tmp_path: Path, docker: bool) -> None:
    write(tmp_path, {"tls.key": "made up"})
    (key := tmp_path / "tls.key").chmod(0o600)
    result = converted({"db": {"image": "postgres:17", "volumes": [bind(key, "/tls.key")]}}, tmp_path, docker=docker)
    assert result["db"]["files"]["/tls.key"] == {"secret": {"file": str(key)}, "mode": "0600", "owner": 999}


def test_without_a_shell_only_root_can_have_a_private_file(tmp_path: Path) -> None:
    write(tmp_path, {"token": "made up"})
    (tmp_path / "token").chmod(0o400)
    spec, top = {"secrets": [{"source": "t"}]}, {"secrets": {"t": {"file": str(tmp_path / "token")}}}
    assert converted({"web": spec}, tmp_path, top)["web"]["files"]["/run/secrets/t"]["mode"] == "0400"
    other = converted({"web": spec | {"user": str(os.getuid() + 1)}}, tmp_path, top)
    assert "all in the container may read /run/secrets/t" in other.said("less strict")


def test_an_inline_file_has_the_rights_that_the_file_gives_it() -> None:
    spec = {"configs": [{"source": "ini", "mode": "0440", "uid": "70", "gid": "71"}]}
    result = converted({"web": spec}, top={"configs": {"ini": {"content": "a"}}}, docker=True)
    assert result["web"]["files"]["/ini"] == {"content": "a", "mode": "0440", "owner": "70:71"}


def test_a_mounted_password_is_not_stored_with_the_document(tmp_path: Path) -> None:
    write(tmp_path, {"redis.conf": "requirepass made-up\n"})
    mount = bind(tmp_path / "redis.conf", "/data/redis.conf", read_only=True)
    assert "secret" in converted({"web": {"volumes": [mount]}}, tmp_path)["web"]["files"][mount["target"]]
    inside = converted({"web": {"volumes": [mount, volume("/data")]}}, tmp_path, docker=True)
    assert (inside["web"]["files"][mount["target"]], inside.said("left out")) == ({"source": "redis.conf"}, "")


def test_a_filled_claim_does_not_let_two_versions_run_at_once() -> None:
    (web, _) = (
        each for _, _, each in parse(converted({"web": {"volumes": [volume("/app/themes")]}}).text).applications()
    )
    assert web.exclusive_volumes == {"claim web-alone"}
