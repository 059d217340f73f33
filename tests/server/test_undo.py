"""Undo and apply through a server: the caller's present role decides."""

from __future__ import annotations

import pytest

from core.api.objects import Target
from core.api.operations import JournalQuery
from core.kube.tables.kinds import CONFIG_MAP, DEPLOYMENT, NODE, SECRET
from core.support.errors import Refusal
from tests.server.serving import Server, backend_of
from tests.simulator.live.applying import apply, config_map
from tests.simulator.live.undoing import act
from tests.simulator.live.world import ALPHA

WEB = Target(ALPHA, DEPLOYMENT, "web", "default")


async def test_an_operator_undoes_what_an_operator_may_do(server: Server) -> None:
    async with backend_of(server.user("otto", "operate")) as backend:
        for name, target, line in (
            ("scale-up", WEB, "replicas: 2"),
            ("cordon", Target(ALPHA, NODE, "kube-2"), "unschedulable: true"),
        ):
            kept = await act(backend, name, target)
            assert line in (await backend.live.yaml(target)).partition("\nstatus:")[0]
            await backend.undo.perform(kept)
            assert line not in (await backend.live.yaml(target)).partition("\nstatus:")[0]
        with pytest.raises(Refusal, match="cannot patch"):
            await apply(backend, config_map("settings", "red"))


async def test_a_lower_role_can_neither_undo_nor_see_what_is_kept(server: Server) -> None:
    home = server.user("ada", "change")
    async with backend_of(home) as backend:
        created = (await apply(backend, config_map("settings", "red"))).undo
        await apply(backend, "{apiVersion: v1, kind: Secret, metadata: {name: keys}, stringData: {pw: sesame}}")
        deleted = await act(backend, "delete", Target(ALPHA, SECRET, "keys", "default"))
        entries = await backend.journal.find(JournalQuery(text="ConfigMap default/settings"))
        assert [entry.action for entry in entries if "ada" in entry.user] == ["edit", "dry-run", "dry-run"]
    login, own = home.path / "login.json", (home.path / "login.json").read_bytes()
    login.write_bytes((server.user("vera", "view").path / "login.json").read_bytes())
    async with backend_of(home) as backend:
        assert (await backend.undo.preview(deleted)).changes == ()
        for kept in (created, deleted):
            with pytest.raises(Refusal, match=r"may not delete|cannot get"):
                await backend.undo.perform(kept)
        assert "red" in await backend.live.yaml(Target(ALPHA, CONFIG_MAP, "settings", "default"))
    login.write_bytes(own)
    async with backend_of(home) as backend:
        await backend.undo.perform(deleted)
        assert await backend.live.secret(Target(ALPHA, SECRET, "keys", "default")) == {"pw": b"sesame"}
