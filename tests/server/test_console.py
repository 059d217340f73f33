"""The real console of two people who share a server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.server.serving import LAB, Server, serving
from tests.simulator.console import after, back_up_and_verify, console_of
from tests.simulator.home import document

PASSPHRASE = "zq-sesame"

pytestmark = pytest.mark.timeout(600)


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Server]:
    with serving(
        tmp_path, f"{document(workers=1, replicas=1)}protected: true\n", '[server]\napproval = ["lab"]\n'
    ) as running:
        yield running


async def test_a_backup_is_downloaded_and_a_restore_approved_by_a_second_person(server: Server) -> None:
    ada, grace = server.user("ada", "own"), server.user("grace", "change")
    async with console_of(ada) as guide:
        await back_up_and_verify(guide, PASSPHRASE)
        await guide.press("down", "R")
        await after(guide, "Undo an upgrade", "enter")
        await after(guide, "Lost for good in lab", *"alpha", "enter")
        await after(guide, "Restore lab?", *"lab", "enter")
        await after(guide, "plan 1 needs a second person's approval")
    async with console_of(grace) as guide:
        await guide.press(*":plans", "enter")
        await after(guide, "needs approval", "A")
        await after(guide, "Approve plan 1 of lab?", *"lab", "enter")
        await after(guide, "approved by api:grace")
    async with console_of(ada) as guide:
        await guide.press(*":plans", "enter")
        await after(guide, "approved by api:grace", "D")
        await after(guide, "start `restore` again", "escape", *":backups", "enter")
        await after(guide, " snapshot ", "down", "R")
        await after(guide, "Undo an upgrade", "enter")
        await after(guide, "Lost for good in lab", *"alpha", "enter")
        await after(guide, "Restore lab?", *"lab", "enter")
        await after(guide, "Deployment 2 of lab", *":tasks", "enter")
        await after(guide, "ready to be downloaded", "enter")
        await guide.see("the task's end", "Task 2 of lab: restore", "● succeeded")
    assert server.caller("alan", "view")("GET", f"{LAB}/last-backup")["backup"]
    files = [path for path in server.directory.rglob("*") if path.is_file()]
    assert not [path for path in files if PASSPHRASE.encode() in path.read_bytes()]


async def test_the_plan_of_an_upgrade_leaves_no_draft_on_the_server(server: Server) -> None:
    async with console_of(server.user("grace", "change")) as guide:
        await guide.act("upgrade", "U")
        await after(guide, "next minor version", "end", "enter")
        await after(guide, "→ 1.37", "escape")
        await guide.act("deploy", "D")
        await guide.see("the question", "Nothing to do", "y Deploy")
        assert (await guide.app.main.shared.backend().documents.state("lab")).draft is None


async def test_an_administrator_moves_an_environment_and_creates_a_token(empty: Server, tmp_path: Path) -> None:
    (file := tmp_path / "lab.yaml").write_text(document())
    (root := empty.user("root")).run("apply", "--local", str(file))
    async with console_of(root) as guide:
        await guide.until(lambda: guide.app.main.shared.permissions.identity is not None, "the login")
        await guide.press("ctrl+p", *"move to", "enter")
        await after(guide, "Move lab to the server?", "y")
        await after(guide, "● succeeded", "escape", *":tokens", "enter")
        await after(guide, "administrator", "n")
        await after(guide, "Valid for", *"ci", "down", *"lab", "enter")
        await after(guide, "gdl_", "escape")
        await after(guide, "view in lab")
    assert empty.admin("GET", LAB)["environment"] == "lab"
