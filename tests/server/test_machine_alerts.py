"""A server relieves the machines that post to its own webhook, and no others."""

from __future__ import annotations

import asyncio
from pathlib import Path

from core.agent.alerts.settings import SERVER_MARK
from core.store.store import Store
from tests.server.receiver import receiving
from tests.server.sent_password import encoded
from tests.server.serving import LAB, Server, serving, until
from tests.simulator.admin_lab import AdminLab
from tests.simulator.applications.documents import document

HOSTS = ("same", "other")
TEXT = document(
    *({"kind": "DockerStandaloneHost", "name": name, "alerts": {"webhook": {"env": name.upper()}}} for name in HOSTS)
)


async def marked(server: Server) -> list[str]:
    with Store(server.home.path) as store:
        lab = AdminLab(server.home.path, store, TEXT)
        names = [name for name in HOSTS if await (await lab.link(name)).read(SERVER_MARK) is not None]
        await lab.close()
    return names


def test_only_the_same_webhook_is_left_to_the_server(tmp_path: Path) -> None:
    with receiving([]) as url, serving(tmp_path, settings=f'[server]\nwebhook = {{url = "{url}"}}\n') as server:
        secrets = encoded({"env:SAME": url, "env:OTHER": f"{url}other"})
        server.admin("PUT", f"{LAB}/draft", {"text": TEXT, "secrets": secrets})
        server.admin.ended(server.admin("POST", f"{LAB}/deployments", {}))
        assert until(lambda: asyncio.run(marked(server))) == ["same"]
