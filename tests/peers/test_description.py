"""Schemathesis holds the answers against the description, and a client that is generated from it does its job."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from core.server.limits import ANONYMOUS_RATE
from tests.peers.programs import schemathesis
from tests.server.conftest import DOCUMENT
from tests.server.serving import LAB, Api, Server

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

_CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance,ignored_auth"
_LEFT_OUT = "^(follow_.*|log_out|revoke_tokens|set_read_only|destroy|abandon)$"
"""Streams have no end, and the others would take the token or the environment from the rest."""
_PARAMETERS = """
[parameters]
environment = "lab"
cluster = "alpha"
component = "web"
machine = "kube-1"
"""


def run(command: list[object], folder: Path, **variables: str) -> str:
    ended = subprocess.run(
        list(map(str, command)), cwd=folder, env=os.environ | variables, capture_output=True, text=True, check=False
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def test_a_generated_client_deploys_follows_and_scales(server: Server, admin: Api, tmp_path: Path) -> None:
    folder = shutil.copytree(Path(__file__).with_name("client"), tmp_path / "client")
    (folder / "openapi.json").write_bytes(admin.request("GET", "//openapi.json").content)
    (folder / "lab.yaml").write_text(DOCUMENT.replace("nginx:1.29", "nginx:1.30"))
    run(
        ["go", "tool", "oapi-codegen", "-package", "main", "-generate", "types,client", "-o", "api.go", "openapi.json"],
        folder,
    )
    token = server.caller("generated", "change").secret
    output = run(["go", "run", ".", server.url, "lab.yaml"], folder, TOKEN=token, SSL_CERT_FILE=str(server.certificate))
    assert output.count("started by api:generated") == output.count("task succeeded") == 2
    assert (
        "nginx:1.30" in admin("GET", f"{LAB}/document")["deployed"]
        and admin("GET", LAB)["components"][0]["workers"] == 2
    )


@pytest.mark.timeout(1800)  # Its rate limit alone takes more than ten minutes.
def test_schemathesis_finds_nothing(server: Server, tmp_path: Path) -> None:
    """Lab is read-only, so that most generated orders are refused at once."""
    server.admin("PUT", f"{LAB}/read-only", {"on": True})
    (tmp_path / "schemathesis.toml").write_text(_PARAMETERS)
    command: list[object] = [sys.executable, "-S", "-m", "schemathesis.cli", "run", f"{server.url}/openapi.json"]
    command += ["--tls-verify", server.certificate, "--header", f"Authorization: Bearer {server.admin.secret}"]
    command += ["--checks", _CHECKS, "--exclude-operation-id-regex", _LEFT_OUT, "--phases", "coverage,fuzzing"]
    # Any request may lack a token, and 429 would hide the answer under test.
    command += ["--rate-limit", f"{ANONYMOUS_RATE}/s"]
    run([*command, "--max-examples", "10", "--seed", "1"], tmp_path, PYTHONPATH=str(schemathesis()))
