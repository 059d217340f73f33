"""Gives a cluster's add-ons a cloud login, in a file on the control planes so that no Secret contains it."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext, single_change
from core.cluster.plan.addon_failures import AddonFailure
from core.cluster.spec.layout import Node
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.observed import Facts
from core.machines.state import DesiredState, Directory
from core.model.phases import Phase
from core.providers.cloud_services import (
    AUTHORITY,
    CLIENT_CERTIFICATE,
    CLIENT_KEY,
    FOLDER,
    CloudClient,
    CloudServices,
    ServesClusters,
)
from core.support.errors import Refusal, Trouble, Unknown

_SECRET = "cloud-secret"
"""File among the cluster's keys. It is written before the login is created, and deleted after the login."""

_SHARED_LOGIN_WARNING = (
    "the control planes get your own application credential, which can create no other one; "
    "for a separate one, log in with a password"
)


async def has_lost_login(context: ClusterContext) -> bool:
    """Whether the cloud has refused the cluster's login, or has deleted it since."""
    if not isinstance(context.cloud, ServesClusters) or not (context.blueprint.pki.directory / _SECRET).exists():
        return False
    return not await _can_log_in(context.cloud.services, context.name)


async def _can_log_in(services: CloudServices, cluster: str) -> bool:
    return await services.shares_login() or await services.has_login(cluster)


class CloudAccess:
    """The login of one cluster; `addons` are those that use it, and without any it is removed."""

    def __init__(self, context: ClusterContext, services: CloudServices, addons: frozenset[str]) -> None:
        self._context = context
        self._services = services
        self._addons = addons
        self._secret = context.blueprint.pki.directory / _SECRET
        self._clients: dict[bytes, CloudClient] = {}
        self._failure: AddonFailure | None = None

    def steps(self) -> list[Step]:
        context = self._context
        login = context.step(Phase.CLOUD_LOGIN, "login to the cloud", self._probe, self._apply)
        files = (self._files_step(node) for node in context.blueprint.layout.control_planes)
        return [replace(login, advice=self._advice), *files]

    async def client(self) -> CloudClient:
        """The settings of the add-ons.

        Raises:
            Unknown: the login is not created yet.
            AddonFailure: the cloud's service does not answer, or cannot be used; it is not asked again in this run.
        """
        secret = self._context.blueprint.secret(_SECRET)
        if secret not in self._clients and self._failure is None:
            try:
                self._clients[secret] = await self._services.client(self._context.name, secret.decode(), self._addons)
            except Trouble as trouble:
                self._failure = self._failure or AddonFailure(trouble.what, where=trouble.where, fix=trouble.fix)
        if self._failure is not None:
            raise self._failure
        return self._clients[secret]

    async def _probe(self) -> Sequence[Change]:
        subject = f"login of {self._context.name} to the cloud"
        if not self._addons:
            return single_change("delete", subject) if self._secret.exists() else []
        exists = self._secret.exists() and await _can_log_in(self._services, self._context.name)
        return [] if exists else single_change("create", subject)

    async def _apply(self, _: Sequence[Change], report: Report) -> None:
        blueprint, name = self._context.blueprint, self._context.name
        # An existing login has lost its secret, or is no longer needed.
        await self._services.remove_login(name, report)
        if not self._addons:
            self._secret.unlink(missing_ok=True)
            return
        blueprint.pki.make_secret(_SECRET, secrets.token_urlsafe(48).encode())
        if await self._services.shares_login():
            report(_SHARED_LOGIN_WARNING, "warning")
            return
        try:
            await self._services.create_login(name, blueprint.secret(_SECRET).decode(), report)
        except Refusal as refusal:
            raise AddonFailure(refusal.what, where=refusal.where, fix=refusal.fix) from refusal

    async def _advice(self) -> Sequence[str]:
        return [_SHARED_LOGIN_WARNING] if self._addons and await self._services.shares_login() else []

    async def _desired(self) -> DesiredState:
        if not self._addons:
            return DesiredState(absent=(FOLDER,))
        files = (await self.client()).files
        unused = {AUTHORITY, CLIENT_CERTIFICATE, CLIENT_KEY} - {file.path for file in files}
        return DesiredState(directories=(Directory(FOLDER, 0o700),), files=files, absent=tuple(sorted(unused)))

    def _files_step(self, node: Node) -> Step:
        context, title = self._context, f"settings of the cloud on {node.name}"

        async def probe() -> Sequence[Change]:
            try:
                desired = await self._desired()
            except Unknown as unknown:
                return single_change("create", title, unknown.details)
            facts = await gather(await context.connect(node), desired) if context.exists(node) else Facts.absent()
            return diff(desired, facts, context.artifacts)

        async def apply(_: Sequence[Change], report: Report) -> None:
            desired, connection = await self._desired(), await context.connect(node)
            await apply_state(connection, desired, await gather(connection, desired), context.artifacts, report)

        return context.step(Phase.CLOUD_CREDENTIALS, title, probe, apply, node=node)
