"""An environment on existing machines moves to a server and back."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from pathlib import Path

import pytest

from core.simulator.machine.machine import Machine
from core.simulator.world import World
from tests.server.commands import answer
from tests.server.serving import Server
from tests.simulator.home import Home
from tests.simulator.inventory_lab import InventoryLab, seen, use_fake_artifacts
from tests.simulator.keys import Keys

pytestmark = [pytest.mark.long, pytest.mark.timeout(600)]
MARK = "/etc/gondolier/owner.json"


def without_marks(machines: Sequence[Machine]) -> list[dict[str, object]]:
    return [{path: entry for path, entry in files.items() if not MARK.startswith(path)} for files in seen(machines)]


async def test_there_and_back(empty: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    use_fake_artifacts(monkeypatch, tmp_path)
    world, keys = await World.open(tmp_path / "world"), Keys.make(tmp_path)
    inventory = InventoryLab(world, keys, empty.directory)
    try:
        machines = await inventory.machines("kube-1", "kube-2", "gateway-1")
        assert (await inventory.home("ada").deploy(inventory.document(machines))).good
        before, downloads = without_marks(machines), sorted(tmp_path.glob("stand-ins/mirror/**/*"))
        assert await inventory.home("ada").plan() == [] and sorted(tmp_path.glob("stand-ins/mirror/**/*")) == downloads
        await asyncio.to_thread(move, empty, empty.user("ada"), keys.login, tmp_path / "stand-ins/mirror")
        assert without_marks(machines) == before
    finally:
        inventory.close()
        await world.close()


def move(server: Server, ada: Home, key: Path, mirror: Path) -> None:
    """The commands are processes, because the machines need this one's event loop."""
    (ada.path / "config.toml").write_text(mirrors := f'mirrors = ["{mirror.as_uri()}"]\n')
    ada.run("maintain", "site")
    history, snapshots = ada.json("history", "site"), [path.name for path in ada.path.glob("snapshots/site/*")]
    assert "server.grants" in ada.run("move", "site", "server", status=4)
    assert ada.json("plan", "site") == []

    server.configure(f'{mirrors}[[server.grants]]\nenvironments = ["site"]\nnetworks = ["127.0.0.0/8"]')
    *_, end = map(json.loads, ada.run("move", "site", "server", "--json").splitlines())
    assert end["state"] == "succeeded" and not (ada.path / "keys/site").exists()
    hidden, brian = key.rename(key.with_name("hidden")), server.user("brian", "own")
    assert (brian.json("history", "site"), answer(brian, "plan site")) == (history, [])
    assert server.admin("GET", "/environments/site/snapshots") == snapshots != []
    assert server.admin("GET", "//clusters/site/alpha/api/v1/nodes")["items"]

    assert "this computer lacks" in brian.run("move", "site", "home", status=4)
    assert server.admin("GET", "/overview")["read_only"] == []
    hidden.rename(key)
    ada.run("move", "site", "home")
    assert server.admin("GET", "/environments") == []
    assert (ada.json("history", "site"), ada.json("plan", "site")) == (history, [])
    ada.run("deploy", "site")
