"""Installs or upgrades one release."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path

import msgspec

from core.engine.step import Change, Loss, Report
from core.kube.client.api import Object
from core.model.checks.host_paths import forbidden_paths, mounted_by_objects
from core.model.schema.release import HelmRelease
from core.store.settings import read_settings
from core.support.errors import Refusal, Transient, Trouble
from core.workloads.gitops import flux_release_of, rivalries, rivalry
from core.workloads.manifests.live import find_live
from core.workloads.manifests.losses import scaling_losses
from core.workloads.manifests.namespaces import is_missing
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ingress.guards import ingress_warnings, refuse_open_ingresses
from core.workloads.releases.aliases import Aliases, alias_warnings, find_aliases, is_about_alias, remove_aliases
from core.workloads.releases.blind import as_declared, blind_note
from core.workloads.releases.changes import Upgrade, action_of
from core.workloads.releases.charts import Charts
from core.workloads.releases.hooks import running
from core.workloads.releases.installed import (
    DESCRIPTION,
    InstalledRelease,
    find_installed,
    release_ref,
)
from core.workloads.releases.inventory import has_own_namespace, is_tracked, namespace_ref, prepare, will_get_namespace
from core.workloads.releases.losses import helm_losses
from core.workloads.releases.passwords import staying_claims
from core.workloads.releases.remedies import handover_fix, is_too_early, log_hint, with_fix
from core.workloads.releases.rendering import (
    Rendered,
    Request,
    capability_flags,
    render,
    render_in_cluster,
    version_flags,
)
from core.workloads.releases.upgrading import refuse_foreign_revision, run_upgrade
from core.workloads.releases.values import Table, blind_values, error_secrets, secret_paths, values_of


class Installation:
    """Probe and apply of a release, which is as declared if its newest revision has the digest of chart and values.

    Templates may have random results, so their output only explains a change, and never decides on one.

    Raises (every method):
        Refusal: the release belongs to others, or mounts a directory that is not allowed.
        Trouble: Helm fails.
    """

    def __init__(self, context: WorkloadContext, charts: Charts, locks: Path, release: HelmRelease) -> None:
        self._locks = locks
        self._context = context
        self._charts = charts
        self._release = release
        self._name = release_ref(release, context.tenant)
        self._upgrade: Upgrade | None = None
        self._rivalries: Sequence[str] = ()
        self._aliases: Aliases = {}

    async def probe(self) -> Sequence[Change]:
        installed, live = await self._observe()
        if installed and self._is_current(installed) and live.keys() >= {*installed.lasting}:
            self._upgrade = None
            return (
                [] if await is_tracked(self._context, self._name) else [Change("update", "inventory of Helm releases")]
            )
        upgrade = self._upgrade = await self._plan(installed, live)
        flux = flux_release_of(live)
        self._rivalries = [rivalry(self._name, flux)] if flux else list(rivalries(live))
        namespace, is_in_chart = (
            namespace_ref(self._context, self._name),
            has_own_namespace(self._name, upgrade.rendered.objects),
        )
        lacks = not is_in_chart and await is_missing(self._context, namespace)
        if not self._context.is_blind:
            await refuse_open_ingresses(self._context, upgrade.rendered.objects.values())
        self._aliases = await find_aliases(self._context, upgrade.rendered.objects)
        release, *objects = upgrade.changes()
        objects[:0] = (Change("delete", f"service {name.name}") for name in self._aliases)
        opens = upgrade.opens(self._context.audience, is_blind=self._context.is_blind)
        release = replace(release, opens=opens, closes=upgrade.closes(self._context.audience))
        return [*([Change("create", str(namespace))] if lacks else []), release, *objects]

    async def new_objects(self) -> Sequence[ObjectRef]:
        """The objects of the next revision; none if the release is as declared."""
        await self.probe()
        return list(self._upgrade.rendered.objects) if self._upgrade else []

    async def advice(self) -> Sequence[str]:
        if (upgrade := self._upgrade) is None:
            return []
        if self._context.is_blind:
            return [blind_note(self._name)]
        annotations = await ingress_warnings(self._context, upgrade.rendered.objects.values())
        return [
            *await self._expected_failure(upgrade),
            *annotations,
            *alias_warnings(self._aliases),
            *self._rivalries,
        ]

    async def losses(self) -> Sequence[Loss]:
        if (upgrade := self._upgrade) is None or not self._context.exists():
            return []
        losses = await self._data_losses(upgrade)
        # Whether a value counts as generated would tell the author of a blind plan whether they guessed it.
        lost, replaced = ([], []) if self._context.is_blind else upgrade.passwords()
        if claims := await staying_claims(self._context, upgrade.manifests, losses) if lost or replaced else []:
            losses += [password.loss(self._context.name, claims) for password in lost]
            losses += [password.replacement(self._context.name, claims) for password in replaced]
        return losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        upgrade = self._upgrade
        await prepare(self._context, self._name, upgrade.rendered.objects if upgrade else (), report)
        if upgrade is None:
            return
        await remove_aliases(self._context, self._aliases, report)
        try:
            await run_upgrade(self._context, self._locks, self._release, upgrade, report, description=self._description)
        except Trouble as trouble:
            if await is_too_early(self._context, upgrade.rendered.objects, trouble):
                raise Transient(trouble.what) from None
            raise with_fix(trouble, await self._fix(upgrade, trouble)) from None

    async def _data_losses(self, upgrade: Upgrade) -> list[Loss]:
        uids = {live["metadata"]["uid"] for live in upgrade.deleted.values()}
        losses = await helm_losses(
            self._context, upgrade.deleted, lambda _, live: live["metadata"]["uid"] in uids, upgrade.reason
        )
        for name, manifest in upgrade.rendered.objects.items():
            if name.built_in == "StatefulSet" and (live := upgrade.live.get(name)):
                spec = {"replicas": live["spec"].get("replicas", 1)} | _without_nulls(manifest.get("spec"))
                losses += await scaling_losses(self._context, name, live, {"spec": spec})
        return losses

    async def _expected_failure(self, upgrade: Upgrade) -> list[str]:
        """A warning if Helm would fail with the cluster as it is now.

        Helm cannot check an installation before it has created the chart's definitions, so for that only a conflict
        counts.
        """
        if (failure := upgrade.rendered.failure) is None or is_about_alias(failure, self._aliases):
            return []
        own = has_own_namespace(self._name, upgrade.rendered.objects) and "Namespace" in failure.what
        fix = await handover_fix(self._context, self._name, upgrade.rendered.objects, failure)
        if action_of(upgrade.installed) == "install" and not fix:
            return []
        text = f"as the cluster is now, the {action_of(upgrade.installed)} fails: {with_fix(failure, fix)}"
        return [] if own and await will_get_namespace(self._context, self._name) else [text]

    async def _fix(self, upgrade: Upgrade, trouble: Trouble) -> str:
        if fix := await handover_fix(self._context, self._name, upgrade.rendered.objects, trouble):
            return fix
        environment = self._context.declaration.environment
        again = f"correct the chart or its values; `gondolier deploy {environment}` goes on from here"
        return "; ".join(filter(None, (log_hint(self._context, upgrade.hooks, trouble), again)))

    async def _observe(self) -> tuple[InstalledRelease | None, dict[ObjectRef, Object]]:
        if not self._context.exists():
            return None, {}
        cluster = await self._context.cluster()
        if (installed := await find_installed(cluster, self._name)) is None:
            return None, {}
        installed.require_owned(self._context, cluster.name)
        refuse_foreign_revision(self._context, self._name, installed.newest)
        return installed, await find_live(cluster, installed.objects)

    def _is_current(self, installed: InstalledRelease) -> bool:
        return installed.newest.status == "deployed" and installed.current.info.description == self._description

    @cached_property
    def _values(self) -> Table:
        return values_of(self._release, self._charts)

    @cached_property
    def _description(self) -> str:
        """It is kept in the Secret that has the values themselves, so the digest reveals nothing."""
        declaration = msgspec.json.encode([self._charts.identity(self._release), self._values], order="sorted")
        return f"{DESCRIPTION} ({hashlib.sha256(declaration).hexdigest()[:16]})"

    async def _plan(self, installed: InstalledRelease | None, live: dict[ObjectRef, Object]) -> Upgrade:
        documents = self._context.sources.previous_documents((self._name.name,))
        former = (release for document in documents for release in document.releases())
        same = [release for release in former if release.release_name == self._name.name] if installed else []
        values = blind_values(self._release, self._charts) if self._context.is_blind else self._values
        if self._context.is_blind and installed:
            installed, live = await as_declared(self._context, self._charts, installed, live)
        secret, before = secret_paths([self._release, *same]), installed and installed.current.config
        secrets = error_secrets([values, before or {}], secret)
        request = Request(self._name, await self._charts.archive(self._release), values, secrets)
        rendered = await self._render(request, installed)
        self._refuse_host_paths(rendered)
        # Helm adopts the objects that an earlier release of this name has kept.
        adopted = [name for name in rendered.objects if name.built_in in ("Secret", "StatefulSet")]
        others = {*adopted, *running(rendered.hooks, action_of(installed))} - live.keys()
        live = live | (await find_live(await self._context.cluster(), others) if self._context.exists() else {})
        return Upgrade(request, await request.chart_title(), secret, rendered, installed, live)

    async def _render(self, request: Request, installed: InstalledRelease | None) -> Rendered:
        if not self._context.exists():
            clusters = self._context.declaration.clusters()
            [version] = (cluster.version for cluster in clusters if cluster.name == self._context.name)
            return await render(request, version_flags(version))
        cluster, upgrade = await self._context.cluster(), action_of(installed) == "upgrade"
        if self._context.is_blind:
            return await render(request, await capability_flags(cluster), upgrade=upgrade)
        is_ready = bool(installed and upgrade and not installed.newest.is_unfinished)
        try:
            return await render_in_cluster(request, cluster, upgrade=upgrade, is_ready=is_ready)
        except Trouble as trouble:
            raise with_fix(trouble, "correct the chart or its values") from None

    def _refuse_host_paths(self, rendered: Rendered) -> None:
        if mistakes := list(forbidden_paths(mounted_by_objects(rendered.manifests), read_settings().host_paths)):
            paths = ", ".join(dict.fromkeys(mistake.found for mistake in mistakes))
            raise Refusal(f"host paths that are not allowed: {paths}", fix=mistakes[0].allowed)


def _without_nulls(fields: Object | None) -> Object:
    return {key: value for key, value in (fields or {}).items() if value is not None}
