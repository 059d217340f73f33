"""Secrets and certificates that a document names are read before anything is made."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.main import main
from core.simulator.client import Client


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """A home whose simulator is stopped after the test."""
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    yield
    asyncio.run(Client(tmp_path / "home").stop())


def document(folder: Path) -> str:
    """Each file that can be named is one that cannot be used."""
    credentials = {"server": "registry.example.org", "username": "kid", "password": {"file": str(folder / "pull")}}
    registry = {"host": "registry.example.org", "ca": str(folder / "ca.pem"), "credentials": credentials}
    env = {"PASSWORD": {"kind": "secret", "file": str(folder / "empty")}, "TOKEN": {"kind": "secret", "env": "NOWHERE"}}
    oidc = {"issuer": "https://login.example.org", "client_id": "kubernetes", "ca": str(folder / "issuer.pem")}
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "registry": registry}
    site = {"name": "site", "image": "nginx:1.29", "env": env}
    return json.dumps(
        {
            "environment": "lab",
            "provider": {"kind": "simulated"},
            "components": [
                cluster | {"api": {"oidc": oidc}},
                {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [site]},
                {"kind": "DockerStandaloneHost", "name": "box", "applications": [site]},
            ],
        }
    )


@pytest.mark.parametrize("command", ["plan", "deploy"])
def test_every_file_that_cannot_be_used_is_told_before_anything_is_made(command: str, tmp_path: Path) -> None:
    (tmp_path / "empty").touch()
    (tmp_path / "pull").write_bytes("geheimer Schlüssel".encode("latin-1"))
    (tmp_path / "ca.pem").write_bytes(b"<html>")
    (tmp_path / "lab.json").write_text(document(tmp_path), encoding="utf-8")
    assert CliRunner().invoke(main, ["apply", str(tmp_path / "lab.json")]).exit_code == 0
    ended = CliRunner().invoke(main, [command, "lab"])
    assert ended.exit_code == 4
    for part in (
        "/empty is empty",
        "/pull cannot be read",
        "/ca.pem: contains no certificate",
        "the issuer's CA file",
        "NOWHERE",
    ):
        assert ended.output.count(part) == 1
    assert "geheimer" not in ended.output
    history = CliRunner().invoke(main, ["history", "lab", "--json"])
    assert json.loads(history.output) == []
