"""The step that makes a database accept the document's passwords.

It follows the database's new version, so one that fails changes no password, and precedes those of its clients.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from core.engine.step import Change, Loss, Report, Step
from core.model.databases import Login
from core.model.schema.container import CommandProbe
from core.model.schema.pod import KubernetesPod
from core.support.errors import Transient, Trouble
from core.workloads.passwords.declared import Server
from core.workloads.passwords.dialects import Answer, Client, Shell, client_of
from core.workloads.passwords.runtime import Runtime, given_logins

ANSWER_SECONDS = 120.0
"""How long a server that counts as ready may take to answer its own client, as in a recovery."""

_POLL_INTERVAL, _GLANCE_SECONDS = 0.5, 15.0


class InDatabase:
    """Probe and apply of a database's passwords; a run that `ships` no versions leaves out one that is not running."""

    def __init__(self, runtime: Runtime, server: Server, *, ships: bool) -> None:
        self._runtime, self._server, self._record, self._ships = runtime, server, server.record, ships
        self._given_up: dict[Login, Answer] = {}
        self._is_new = False

    async def probe(self) -> Sequence[Change]:
        if not (self._ships or await self._is_started()):
            return []
        logins, settled = self._server.logins(), self._record.settled
        if differing := self._record.differing(logins):
            return list(map(self._change, differing))
        if settled is None or settled.state == "unchecked" or self._server.is_changing:
            return [Change("run", f"test of the logins to {self._server.title}", after="one that fails is set anew")]
        return [] if settled.state == "waived" else list(map(self._change, await self._denied(logins)))

    async def _denied(self, logins: Sequence[Login]) -> list[Login]:
        """A container that cannot be asked denies nothing; the step of its readiness says what is wrong with it."""
        with suppress(Transient, TimeoutError):
            async with asyncio.timeout(_GLANCE_SECONDS):
                if shell := await self._shell():
                    client = client_of(self._server.database, shell)
                    return [login for login in logins if await client.check(login) is Answer.DENIED]
        return []

    def _change(self, login: Login) -> Change:
        return Change("update", f"password of user {login.user} in {self._server.title}", secret=True)

    async def losses(self) -> Sequence[Loss]:
        if self._record.settled is None and not self._is_new and await self._is_as_found():
            return []
        obstacles = self._given_up or await self._obstacles()
        return [self._loss(login, answer) for login, answer in obstacles.items() if self._is_loss(login, answer)]

    async def _is_as_found(self) -> bool:
        """Whether a database of which this home has no record has nothing to lose by the document's passwords.

        An earlier release may have installed it with them. Or its cluster cannot be asked, as one that is being taken
        over; then the run checks again before it changes a password.
        """
        try:
            return await self._given() == self._server.logins()
        except Trouble:
            return True

    def _is_loss(self, login: Login, answer: Answer) -> bool:
        """Without an answer, there is reason to doubt only a password that has changed, or whose data has."""
        settled = self._record.settled
        if settled is None or (settled.state == "waived" and not self._record.differing([login])):
            return settled is None and answer is Answer.DENIED
        return answer is not Answer.SILENT or bool(self._given_up)

    def _loss(self, login: Login, answer: Answer) -> Loss:
        text = (
            f"the password of user {login.user} cannot be set in {self._server.title}, which {answer.value}: "
            f"put back the {login.variable} that its data has, or set this one there yourself"
        )
        return self._runtime.loss(self._server.database.data, login.variable, text)

    async def _obstacles(self) -> dict[Login, Answer]:
        """A server that denies everybody is asked again, as its entry point may be about to make the account."""
        obstacles = await self._attempt(self._server.logins(), None)
        if Answer.DENIED in obstacles.values():
            await asyncio.sleep(2 * _POLL_INTERVAL)
            return await self._attempt(self._server.logins(), None)
        return obstacles

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        logins, until = self._server.logins(generate=True), time.monotonic() + ANSWER_SECONDS
        self._remember(logins)
        while Answer.SILENT in (obstacles := await self._attempt(logins, report)).values():
            if self._given_up or time.monotonic() > until:
                break
            await asyncio.sleep(_POLL_INTERVAL)
        if obstacles and await self._shell() is None:
            raise Trouble(f"{self._server.title} does not run, so its passwords cannot be set", fix="see its log")
        if obstacles and not self._given_up:
            # The next attempt has them as losses, for which the engine asks for consent.
            self._given_up = obstacles
            if await self.losses():
                raise Transient(f"{self._server.title} {next(iter(obstacles.values())).value}")
        for login, answer in obstacles.items():
            report(f"{login.variable} is not checked in {self._server.title}, which {answer.value}", "warning")
        self._record.settle(logins, "waived" if obstacles else "in force")

    async def _attempt(self, logins: Sequence[Login], report: Report | None) -> dict[Login, Answer]:
        """Why some of the passwords cannot be set; with a `report`, the others are set."""
        if (shell := await self._shell()) is None:
            return dict.fromkeys(logins, Answer.SILENT)
        client = client_of(self._server.database, shell)
        answers = {login: await self._set(client, shell, login, report) for login in logins}
        return {login: answer for login, answer in answers.items() if answer is not Answer.ACCEPTED}

    async def _set(self, client: Client, shell: Shell, login: Login, report: Report | None) -> Answer:
        """A changed password is set even if it logs in, since the server may trust its own container."""
        answer = await client.check(login)
        if answer is Answer.ACCEPTED and not self._record.differing([login]):
            return answer
        others = (*self._server.logins(), *await given_logins(self._server, shell))
        setter = await client.setter(login, [*(each.password for each in others), *self._record.known])
        if isinstance(setter, Answer):
            return answer if answer is Answer.ACCEPTED else setter
        if report:
            await setter()
            report(f"user {login.user} of {self._server.title} now logs in with {login.variable}")
        return Answer.ACCEPTED

    def around(self, step: Step) -> Step:
        """A step that replaces the database's container or data, or that waits for it to be ready.

        A probe or a sibling that logs in needs the container's password at once. If the step fails, the clients have
        not changed, so the database gets theirs back.
        """

        async def apply(changes: Sequence[Change], report: Report) -> None:
            before, declared = await self._given(), self._server.logins(generate=True)
            self._is_new |= not before
            self._remember([*declared, *before])
            if self._record.settled is None and before and before != declared:
                self._record.settle(before)
            self._record.doubt()
            try:
                await self._while_following(step, changes, report)
            except Trouble:
                await self._put_back(before, report)
                raise

        return replace(step, apply=apply)

    async def _while_following(self, step: Step, changes: Sequence[Change], report: Report) -> None:
        following = [asyncio.create_task(self._follow(report))] if self._logs_in_to_be_ready else []
        try:
            await step.apply(changes, report)
        finally:
            for task in following:
                task.cancel()
            await asyncio.gather(*following, return_exceptions=True)

    async def _follow(self, report: Report) -> None:
        while True:
            await asyncio.sleep(_POLL_INTERVAL)
            # Containers come and go meanwhile; the step of the passwords reports what still fails afterwards.
            with suppress(Trouble):
                await self._mend(await self._given(), report)

    async def _put_back(self, before: Sequence[Login], report: Report) -> None:
        settled = [login for login in (*before, *self._server.logins()) if not self._record.differing([login])]
        try:
            await self._mend(list({login.account: login for login in reversed(settled)}.values()), report)
        except Trouble as trouble:
            report(f"the logins to {self._server.title} could not be tested: {trouble}", "warning")

    async def _mend(self, logins: Sequence[Login], report: Report) -> None:
        if denied := await self._denied(logins):
            await self._attempt(denied, report)

    @property
    def _logs_in_to_be_ready(self) -> bool:
        server, host = self._server, self._server.host
        probes = (server.application.probe, server.application.liveness)
        words = " ".join(word for probe in probes if isinstance(probe, CommandProbe) for word in probe.command)
        hints = [*(login.password for login in server.logins()), "PASSWORD", *server.application.secret_files]
        return any(hint in words for hint in hints) or (isinstance(host, KubernetesPod) and len(host.applications) > 1)

    def _remember(self, logins: Sequence[Login]) -> None:
        if self._server.database.needs_former_password:
            self._record.remember(login.password for login in logins)

    async def _given(self) -> list[Login]:
        """None if the container cannot be asked, which must not hold back the version that may cure it."""
        with suppress(Transient, TimeoutError):
            async with asyncio.timeout(_GLANCE_SECONDS):
                if shell := await self._shell():
                    return await given_logins(self._server, shell)
        return []

    async def _shell(self) -> Shell | None:
        return await self._runtime.shell(self._server) if self._runtime.exists() else None

    async def _is_started(self) -> bool:
        installed = await self._runtime.installed() if self._runtime.exists() else ()
        own = (
            each for each in installed if (each.unit, each.name) == (self._server.unit, self._server.application.name)
        )
        return any(not each.is_stopped for each in own)
