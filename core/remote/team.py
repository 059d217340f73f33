"""The calls that exist only with a server."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Collection, Sequence
from urllib.parse import quote

from core.api.access import IssuedToken, Permission, Token
from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.api.home.prompts import Passphrase
from core.api.status import ReportLine
from core.api.team.interface import DocumentFile
from core.api.team.tasks import StoredPlan, StoredSecret, Task
from core.engine.consent import Consent
from core.remote.client import Client, path_of
from core.remote.guardrails import refuse_guarded, refuse_guarded_plan
from core.remote.moves import LocalSide, Moves
from core.remote.parts.documents import ServerDocuments, file_body
from core.remote.parts.files import ServerFiles
from core.remote.parts.layers import send_layers
from core.remote.parts.secrets import read_secret_content
from core.remote.tasks import Tasks
from core.store.buckets.path import Location
from core.support.errors import NotFound


class Team:
    """Implements `TeamApi`."""

    def __init__(self, client: Client, tasks: Tasks, local: LocalSide) -> None:
        self._client, self._tasks = client, tasks
        self._moves = Moves(client, tasks, local)

    async def tokens(self) -> Sequence[Token]:
        return await self._client.get("/tokens", list[Token])

    async def create_token(
        self, name: str, seconds: float, permissions: Sequence[Permission], *, administrator: bool = False
    ) -> IssuedToken:
        body = {"name": name, "seconds": round(seconds), "permissions": permissions, "administrator": administrator}
        return await self._client.post("/tokens", IssuedToken, body)

    async def revoke(self, name: str) -> str:
        return await self._client.message("DELETE", f"/tokens/{quote(name, safe='')}")

    async def plan_file(
        self, environment: str, document: DocumentFile, take_over: Collection[str] = (), only: Collection[str] = ()
    ) -> StoredPlan:
        try:
            await send_layers(self._client, environment, document)
        except NotFound:
            # As the plan itself would, this makes the document the draft of a new environment.
            await ServerDocuments(self._client).apply(environment, document, None)
        body = {"document": await file_body(document), "take_over": list(take_over), "only": list(only)}
        return await self._client.post(path_of(environment, "plans"), StoredPlan, body)

    async def plans(self, environment: str) -> Sequence[StoredPlan]:
        return await self._client.get(path_of(environment, "plans"), list[StoredPlan])

    async def plan(self, environment: str, number: int) -> StoredPlan:
        return await self._client.get(path_of(environment, "plans", number), StoredPlan)

    async def approve(self, environment: str, number: int) -> StoredPlan:
        return await self._client.post(path_of(environment, "plans", number, "approval"), StoredPlan)

    async def withdraw_approval(self, environment: str, number: int) -> StoredPlan:
        return await self._client.send("DELETE", path_of(environment, "plans", number, "approval"), StoredPlan)

    async def deploy_plan(
        self, environment: str, plan: int | DocumentFile, printer: Printer, consent: Consent
    ) -> Outcome:
        if isinstance(plan, int):
            await refuse_guarded_plan(self._client, environment, plan)
        else:
            await refuse_guarded(self._client, "deploy", environment)
        body: dict[str, object] = {"plan": plan} if isinstance(plan, int) else {"planned": await file_body(plan)}
        body["accept_losses"] = sorted(consent.names)
        return await self._tasks.run(path_of(environment, "deployments"), body, printer)

    async def tasks(self, environment: str) -> Sequence[Task]:
        return await self._client.get(path_of(environment, "tasks"), list[Task])

    async def follow(self, environment: str, number: int, printer: Printer) -> Outcome:
        await self._client.get(path_of(environment, "tasks", number), Task)
        return await self._tasks.follow(environment, number, printer)

    def report(self, environment: str, number: int) -> AsyncGenerator[ReportLine | Task]:
        return self._tasks.report(environment, number)

    async def cancel_task(self, environment: str, number: int) -> Task:
        return await self._client.send("DELETE", path_of(environment, "tasks", number), Task)

    async def secrets(self, environment: str) -> Sequence[StoredSecret]:
        return await self._client.get(path_of(environment, "secrets"), list[StoredSecret])

    async def send_secrets(self, environment: str, names: Sequence[str]) -> Sequence[StoredSecret]:
        contents = {name: await asyncio.to_thread(read_secret_content, name) for name in names}
        return await self._client.send(
            "PATCH", path_of(environment, "secrets"), list[StoredSecret], {"secrets": contents}
        )

    async def emergency_kubeconfig(self, environment: str, cluster: str) -> str:
        path = path_of(environment, "clusters", cluster, "emergency-kubeconfig")
        return (await self._client.post(path, dict[str, str]))["text"]

    async def move_to_server(self, environment: str, printer: Printer) -> Outcome:
        return await self._moves.to_server(environment, printer)

    async def fetch_backup(self, place: Location, file: Location, passphrase: Passphrase) -> str:
        return await ServerFiles(self._client, self._tasks).fetch_backup(place, file, passphrase)

    async def move_home(self, environment: str, printer: Printer) -> Outcome:
        return await self._moves.home(environment, printer)
