"""Plans and runs on a server; a run is a task there."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Collection, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace

from core.api.home.documents import DocumentState
from core.api.home.foreground import Outcome
from core.api.home.maintenance import Destination, Retention
from core.api.home.plans import Plan
from core.api.home.printer import Printer
from core.api.home.runs import PlanStep, Preview, RunRecord
from core.api.team.tasks import StoredPlan
from core.backend.documents.drafts import refusing_mistakes
from core.backend.runs.preview import preview_of
from core.engine.consent import NOTHING_ACCEPTED, Consent
from core.engine.events import Event, decode
from core.engine.step import Loss
from core.remote.client import Client, path_of
from core.remote.guardrails import refuse_guarded
from core.remote.tasks import Tasks
from core.store.documents import parse_stored
from core.support.errors import NotFound, Refusal


def _action(environment: str, place: str, action: str) -> tuple[str, dict[str, object]]:
    component, _, part = place.partition("/")
    return path_of(environment, "components", component, "actions", action), {"part": part}


class ServerRuns:
    """The calls of `RunsApi` that are not in the table."""

    def __init__(self, client: Client, tasks: Tasks) -> None:
        self._client, self._tasks = client, tasks

    async def losses(self, environment: str, component: str = "", action: str = "") -> Sequence[Loss]:
        return await self._client.get(path_of(environment, "losses"), list[Loss], target=component, action=action)

    async def deploy(self, environment: str, accepted: Sequence[str] = ()) -> None:
        await refuse_guarded(self._client, "deploy", environment)
        await self._tasks.start(path_of(environment, "deployments"), {"accept_losses": accepted})

    async def act(self, environment: str, component: str, action: str, accepted: Sequence[str] = ()) -> None:
        await refuse_guarded(self._client, action, environment, component)
        path, body = _action(environment, component, action)
        await self._tasks.start(path, {**body, "accept_losses": accepted})

    async def action_steps(self, environment: str, place: str, action: str, count: int | None) -> Sequence[PlanStep]:
        request = {"action": action, "target": place, **({} if count is None else {"count": count})}
        return (await self._client.post(path_of(environment, "plans"), StoredPlan, request)).steps

    async def set_count(
        self, environment: str, place: str, action: str, count: int, accepted: Sequence[str] = ()
    ) -> None:
        component, _, pool = place.partition("/")
        path = path_of(environment, "components", component, "counts", action.removeprefix("set-"))
        await self._tasks.start(path, {"count": count, "pool": pool, "accept_losses": accepted}, "PUT")

    async def cancel(self, environment: str) -> None:
        await self._client.message("POST", path_of(environment, "live-run", "cancel"))

    async def pause(self, environment: str) -> None:
        await self._client.message("POST", path_of(environment, "live-run", "pause"))

    async def resume(self, environment: str) -> None:
        await self._client.message("POST", path_of(environment, "live-run", "resume"))

    async def preview(self, environment: str, document: str | None = None) -> Preview:
        if document is None:
            return await self._client.get(path_of(environment, "preview"), Preview)
        # Read first, because the plan of an unknown environment would create it.
        state = await self._client.get(path_of(environment, "document"), DocumentState)
        request = {"document": {"text": document, "keep_counts": False}}
        with refusing_mistakes():
            plan = await self._client.post(path_of(environment, "plans"), StoredPlan, request)
        deployed = parse_stored(state.deployed, environment) if state.deployed else None
        preview = preview_of(parse_stored(document, environment), deployed, plan.steps, simulated=plan.simulated)
        return replace(preview, notes=state.notes)

    async def events(self, environment: str) -> AsyncGenerator[Event]:
        async with aclosing(self._client.resumed_events(path_of(environment, "live-run"))) as events:
            async for event in events:
                if event.name in ("run", "costs"):
                    yield decode(event.content)

    async def record(self, environment: str, number: int) -> RunRecord:
        if not 0 < number < 2**53:
            raise NotFound(f"there is no deployment {number} in environment {environment}")
        return await self._client.get(path_of(environment, "runs", number), RunRecord)

    async def destroy(self, environment: str) -> None:
        await refuse_guarded(self._client, "destroy", environment)
        await self._tasks.start(path_of(environment, "destruction"))

    async def removal(self, environment: str, action: str = "destroy") -> Sequence[str]:
        return await self._client.get(path_of(environment, "consequences", action), list[str])

    async def abandon(self, environment: str) -> str:
        await refuse_guarded(self._client, "abandon", environment)
        return await self._client.message("POST", path_of(environment, "abandonment"))


class ServerPlans:
    """Implements `PlansApi`; the server stores each plan."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def deployment(self, environment: str, take_over: Collection[str] = (), only: Collection[str] = ()) -> Plan:
        return await self._plan(environment, take_over=list(take_over), only=list(only))

    async def action(self, environment: str, place: str, name: str) -> Plan:
        return await self._plan(environment, action=name, target=place)

    async def _plan(self, environment: str, **request: object) -> Plan:
        stored = await self._client.post(path_of(environment, "plans"), StoredPlan, request)
        return Plan(stored.steps, stored.simulated, stored.id)


class ServerForeground:
    """The runs of `ForegroundApi` and `MaintenanceApi`; the command only follows them."""

    def __init__(self, client: Client, tasks: Tasks) -> None:
        self._client, self._tasks = client, tasks

    async def deploy(
        self,
        environment: str,
        printer: Printer,
        take_over: Collection[str] = (),
        consent: Consent = NOTHING_ACCEPTED,
        only: Collection[str] = (),
        *,
        planned: Collection[str] | None = None,
    ) -> Outcome:
        """A server always probes again, because its task may wait in the queue."""
        await refuse_guarded(self._client, "deploy", environment)
        body = {"take_over": list(take_over), "only": list(only)}
        return await self._run_accepting(path_of(environment, "deployments"), body, printer, consent)

    async def act(
        self, environment: str, component: str, name: str, printer: Printer, consent: Consent = NOTHING_ACCEPTED
    ) -> Outcome:
        await refuse_guarded(self._client, name, environment, component)
        return await self._run_accepting(*_action(environment, component, name), printer, consent)

    async def _run_accepting(
        self, path: str, body: Mapping[str, object], printer: Printer, consent: Consent
    ) -> Outcome:
        return await self._tasks.run(path, {**body, "accept_losses": sorted(consent.names)}, printer)

    async def destroy(self, environment: str, printer: Printer) -> Outcome:
        await refuse_guarded(self._client, "destroy", environment)
        return await self._tasks.run(path_of(environment, "destruction"), None, printer)

    async def maintain(
        self, environment: str, printer: Printer, keep: Retention, destination: Destination | None = None
    ) -> Outcome:
        if destination is not None:
            fix = "leave out --to, or use `gondolier backup`"
            raise Refusal("the server writes its backups where its settings say", where=environment, fix=fix)
        return await self._tasks.run(
            path_of(environment, "maintenance"), {"keep": keep.count, "days": int(keep.days)}, printer
        )

    async def rotate(self, environment: str, cluster: str, keys: str, printer: Printer) -> Outcome:
        await refuse_guarded(self._client, "deploy", environment, cluster)
        return await self._tasks.run(path_of(environment, "rotation"), {"keys": keys, "cluster": cluster}, printer)
