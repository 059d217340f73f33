"""Volumes, folders and files."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.unit.compose.converting import bind, converted, write


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "shop").mkdir()
    return tmp_path / "shop"


def test_what_was_shared_stays_shared_and_the_rest_apart(folder: Path) -> None:
    named = {"type": "volume", "source": "data", "target": "/a"}
    one = [named, bind(folder / "data", "/b"), {"type": "volume", "target": "/c"}]
    result = converted({"one": {"volumes": one}, "two": {"volumes_from": ["one:ro"]}}, folder)
    claims = {path: volume["claim"] for path, volume in result["one"]["volumes"].items()}
    assert claims == {"/a": "data", "/b": "data-2", "/c": "one-c"}
    assert result["two"]["volumes"] == {
        path: each | {"read_only": True} for path, each in result["one"]["volumes"].items()
    }


def test_folders_inside_each_other_stay_so(folder: Path) -> None:
    services = {"one": {"volumes": [bind(folder / "data", "/a")]}, "two": {"volumes": [bind(folder / "data/in", "/b")]}}
    result = converted(services, folder)
    assert (result["one"]["volumes"]["/a"]["path"], result["two"]["volumes"]["/b"]["path"]) == (
        "/srv/site/data",
        "/srv/site/data/in",
    )


def test_other_paths_are_the_machines(folder: Path) -> None:
    write(folder.parent, {".ssh/id": "private"})
    mounts = [
        bind("/mnt/films", "/films", read_only=True),
        bind("/var/run/docker.sock", "/s"),
        bind(folder.parent / ".ssh", "/k"),
    ]
    result = converted({"web": {"volumes": mounts}}, folder)
    assert result["web"]["volumes"]["/films"] == {"kind": "host-path", "path": "/mnt/films", "read_only": True}
    assert "files" not in result["web"], "the user's keys do not travel"
    assert "allow the machine's /mnt/films" in result.said("to do")
    assert result.said("left out") == "web: /var/run/docker.sock: only a Docker host has it"
    assert "/s" in converted({"web": {"volumes": mounts}}, folder, docker=True)["web"]["volumes"]


def test_files_travel_and_hide_the_images(folder: Path) -> None:
    write(folder, {"conf/a.conf": "a", "conf/logo.png": b"\xff\0", "start.sh": "true", "token": "t"})
    (folder / "start.sh").chmod(0o755)
    spec = {
        "volumes": [bind(folder / "conf", "/etc/app"), bind(folder / "start.sh", "/start.sh")],
        "secrets": [{"source": "t"}],
    }
    web = converted({"web": spec}, folder, {"secrets": {"t": {"file": str(folder / "token")}}})["web"]
    assert web["volumes"] == {"/etc/app": {"kind": "temporary"}}
    assert web["files"] == {
        "/etc/app/a.conf": {"source": "conf/a.conf"},
        "/etc/app/logo.png": {"secret": {"file": str(folder / "conf/logo.png")}},
        "/start.sh": {"source": "start.sh", "mode": "0755"},
        "/run/secrets/t": {"secret": {"file": str(folder / "token")}},
    }


def test_what_cannot_travel_is_left_out_by_name(folder: Path) -> None:
    write(folder, {"app.db": "rows", "large": b"x" * 2**21, **{f"many/{number}": "" for number in range(51)}})
    os.mkfifo(folder / "pipe")
    names = ("app.db", "large", "many", "pipe")
    result = converted({"web": {"volumes": [bind(folder / name, f"/{name}") for name in names]}}, folder)
    assert [name in line for name, line in zip(names, result.said("left out").splitlines(), strict=True)] == [True] * 4
    assert "files" not in result["web"]


def test_code_is_not_mounted_where_the_build_copies_it(folder: Path) -> None:
    write(folder, {"Dockerfile": "FROM python\nWORKDIR /app\nCOPY . .\nEXPOSE 8000\n", "src/a.py": "", "conf/a": "a"})
    mounts = [
        bind(folder / "src", "/app/src"),
        bind(folder / "conf", "/etc/app"),
        {"type": "volume", "target": "/app/.venv"},
    ]
    build = {"context": str(folder), "dockerfile": "Dockerfile"}
    result = converted(
        {"web": {"build": build, "image": "shop", "volumes": mounts}, "worker": {"image": "shop"}}, folder
    )
    assert (result["web"]["build"], result["worker"]["build"]) == (".", ".")
    assert (list(result["web"]["files"]), list(result["web"]["volumes"])) == (["/etc/app/a"], ["/etc/app"])
    assert result["web"]["ports"] == [{"port": 8000, "check": False}]
    hiding = {"web": {"build": build, "volumes": [{"type": "volume", "source": "code", "target": "/app"}]}}
    assert converted(hiding, folder)["web-files"]["build"] == "."


@pytest.mark.parametrize("docker", [False, True])
@pytest.mark.parametrize(("file", "path"), [("notes.txt", "/app/data"), ("rows.sqlite3", "/state")])
def test_data_is_never_pinned_as_files(folder: Path, file: str, path: str, docker: bool) -> None:
    write(folder, {f"kept/{file}": "yesterday"})
    result = converted({"web": {"volumes": [bind(folder / "kept", path)]}}, folder, docker=docker)
    assert ("files" in result["web"], result["web"]["volumes"][path]["kind"]) == (False, "claim")
    assert "the data in kept" in result.said("left out")
    reader = converted({"web": {"volumes": [bind(folder / "kept", path, read_only=True)]}}, folder, docker=docker)
    assert (list(reader["web"]["files"]), reader.said("left out")) == ([f"{path}/{file}"], "")


@pytest.mark.parametrize(
    ("path", "read_only", "is_lost"),
    [("/home/rules.yaml", False, True), ("/home/rules.yaml", True, False), ("/etc/rules.yaml", False, False)],
)
def test_settings_that_it_may_save_among_its_data_are_of_weight(
    folder: Path, path: str, read_only: bool, is_lost: bool
) -> None:
    write(folder, {"rules.yaml": "[]"})
    mounts = [bind(folder / "rules.yaml", path, read_only=read_only), {"type": "volume", "target": "/home"}]
    result = converted({"web": {"volumes": mounts}}, folder)
    assert (f"what it saves in {path}" in result.said("left out")) == is_lost
    assert ("cannot be written to" in result.said("changed")) != read_only


def test_a_users_folder_stays_writable_on_a_docker_host(folder: Path) -> None:
    spec = {"user": "1000:50", "volumes": [bind(folder / "logs", "/logs")]}
    assert converted({"web": spec}, folder, docker=True)["web"]["volumes"]["/logs"]["owner"] == 1000


def test_a_mounts_propagation_is_of_weight() -> None:
    mount = bind("/srv/remote", "/remote", bind={"propagation": "rshared"})
    assert "`rshared` of /remote" in converted({"web": {"volumes": [mount]}}).said("left out")
