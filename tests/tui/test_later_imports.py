"""What the console imports after its first view: with a kubeconfig alone, nothing that only environments need."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from core.store.store import Store
from tests.simulator.home import Home, document

_SCRIPT = """
import asyncio, sys
import tui.app, tui.objects.objects_tab
from tui.start import _after_first_view, connect

async def open_console():
    backend = await connect()
    await _after_first_view(backend)
    print(len(await backend.environments.list()), *sys.modules)
    await backend.close()

asyncio.run(open_console())
"""

FOR_ENVIRONMENTS = {"pydantic", "cryptography", "jinja2", "core.backend.records", "core.backend.runs.background"}


@pytest.mark.parametrize(("contexts", "environments", "needed"), [(1, 0, False), (1, 1, True), (0, 0, True)])
def test_the_parts_for_environments(tmp_path: Path, contexts: int, environments: int, needed: bool) -> None:
    clusters = [{"name": "prod", "cluster": {"server": "https://127.0.0.1:1"}}]
    entries = [{"name": "prod", "context": {"cluster": "prod"}}] * contexts
    (tmp_path / "kubeconfig").write_text(json.dumps({"clusters": clusters, "contexts": entries}))
    with Store(tmp_path) as store:
        if environments:
            store.drafts.save("lab", document(), store.caller)
    environ = Home(tmp_path).environ | {"KUBECONFIG": str(tmp_path / "kubeconfig")}
    done = subprocess.run([sys.executable, "-c", _SCRIPT], env=environ, capture_output=True, text=True, check=True)
    listed, *modules = done.stdout.split()
    assert (int(listed), "core.operations.service" in modules) == (environments, True)
    assert FOR_ENVIRONMENTS & set(modules) == (FOR_ENVIRONMENTS if needed else set())
