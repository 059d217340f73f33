"""A plug-in of k9s with the real kubectl, in the environment that the backend gives it."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef, Target
from core.backend import Backend
from core.cli.k9s.scripts import command_line
from core.kube.tables.kinds import NAMESPACE
from tests.simulator.kubernetes.kubectl import programs


async def test_kubectl_knows_the_cluster_and_the_user_by_the_names_in_the_users_kubeconfig(
    config: dict[str, Any], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    named = {
        "clusters": [config["clusters"][0] | {"name": "east"}],
        "users": [config["users"][0] | {"name": "ada"}],
        "contexts": [{"name": "shop", "context": {"cluster": "east", "user": "ada"}}],
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(named))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    words = "get $RESOURCE_NAME $NAME -n $NAMESPACE --cluster $CLUSTER --user $USER --context $CONTEXT -o name"
    run = command_line(["sh", "-c", f"echo $CLUSTER $USER; {programs()[0]} {words}"], any_kind=True)
    target = Target(ClusterRef.of_context("shop"), NAMESPACE, "default")
    async with Backend.open() as backend, backend.live.program(target, run) as variables:
        environ = {"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), **variables}
        process = await asyncio.create_subprocess_shell(run, env=environ, stdout=asyncio.subprocess.PIPE)
        output, _ = await process.communicate()
    assert output.decode() == "east ada\nnamespace/default\n"
