"""Claims get the files of an image, as Docker's volumes do."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.unit.compose.converting import Spec, bind, converted, write


def volume(name: str, target: Path | str, **fields: Any) -> Spec:
    return {"type": "volume", "source": name, "target": str(target), **fields}


def test_what_a_build_hands_to_a_proxy_comes_from_the_build(tmp_path: Path) -> None:
    write(tmp_path, {"Dockerfile": "FROM node\nRUN build"})
    services: dict[str, Spec] = {
        "proxy": {"image": "nginx", "volumes": [volume("pages", "/static", read_only=True)]},
        "web": {"build": {"context": str(tmp_path)}, "volumes": [volume("pages", "/app/dist")]},
    }
    result = converted(services, tmp_path)
    order = {each["name"]: each.get("after") for each in result.conversion.applications}
    assert order == {"proxy": ["web-files"], "web": ["web-files"], "web-files": None}
    assert (result["web-files"]["build"], result["web"]["volumes"]["/app/dist"]["claim"]) == (".", "pages")
    on_a_host = converted(services, tmp_path, docker=True)
    assert (len(on_a_host.conversion.applications), list(on_a_host["web"]["volumes"])) == (2, ["/app/dist"])


@pytest.mark.parametrize(
    "mount",
    [
        volume("rows", "/var/lib/rows"),
        volume("uploads", "/app/storage/public"),
        volume("themes", "/app/themes", volume={"nocopy": True}),
        bind("/home/ada/shop/themes", "/app/themes"),
    ],
)
def test_data_and_what_docker_leaves_empty_get_no_job(mount: Spec) -> None:
    assert len(converted({"web": {"volumes": [mount]}}).conversion.applications) == 1


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({}, {".theme": "shipped"}),
        ({"lost+found/a": ""}, {".theme": "shipped"}),
        ({".filling": "", ".theme": "shi"}, {".theme": "shipped"}),
        ({"own": "kept"}, {"own": "kept"}),
    ],
)
def test_the_job_fills_only_an_empty_or_half_filled_claim(
    tmp_path: Path, before: dict[str, str], after: dict[str, str]
) -> None:
    image, claim = tmp_path / "an image", tmp_path / "claims/themes"
    claim.mkdir(parents=True)
    write(image, {"themes/.theme": "shipped"})
    write(claim, dict(before))
    mounts = [volume("absent", image / "plugins"), volume("themes", image / "themes")]
    *shell, script = converted({"web": {"volumes": mounts}})["web-files"]["jobs"][0]["entrypoint"]
    subprocess.run([*shell, script.replace("/gondolier-claims", str(claim.parent))], check=True)
    assert {file.name: file.read_text() for file in claim.iterdir() if file.is_file()} == after


def test_a_programs_own_folder_is_filled() -> None:
    result = converted({"web": {"image": "example/shop:1", "volumes": [volume("all", "/opt/shop")]}})
    assert result["web"]["after"] == ["web-files"]
