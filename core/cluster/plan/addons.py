"""Installs and removes a cluster's add-ons; what its users have for the same purpose takes precedence."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.addons import ADDONS, Addon, addon_objects
from core.cluster.daemons.system_objects import LABELS, Manifest
from core.cluster.plan.cloud_access import CloudAccess
from core.cluster.plan.steps import get_live, object_changes, object_name
from core.cluster.waiting import api_problem, wait_until_done
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready, pod_summary
from core.machines.steps import Unknown
from core.model.checks.addons import CLOUD_SERVICES, enabled_addons
from core.model.schema.declaration import Declaration
from core.providers.cloud_services import ServesClusters
from core.support.errors import Refusal, Trouble

READY_TIMEOUT = 240.0
"""Seconds for the first pod of an add-on to become ready."""

_SINGLE = ("CSIDriver", "CustomResourceDefinition")
"""Kinds whose names are the same in every installation of a program."""


async def addon_steps(context: ClusterContext, declaration: Declaration) -> list[Step]:
    """A step for each add-on. One that is wanted needs a node; the others are removed as soon as the API answers.

    Raises:
        Refusal: the document asks for a service that the cloud does not have.
    """
    wanted, access = await installed_addons(context, declaration), None
    if isinstance(context.cloud, ServesClusters):
        access = CloudAccess(context, context.cloud.services, wanted & CLOUD_SERVICES)
    declared = [thing for part in declaration.manifests(context.name) for thing in part.manifests]
    steps = access.steps() if access else []
    for addon in (one for one in ADDONS if access or not one.of_cloud):
        default = addon.name != "storage" or "cinder" not in wanted
        login = access if addon.name in CLOUD_SERVICES else None
        steps.append(_Installation(context, addon, addon.name in wanted, declared, default, login).step())
    return steps


async def installed_addons(context: ClusterContext, declaration: Declaration) -> frozenset[str]:
    """The names of the add-ons that a cluster gets in its cloud. Raises `Refusal` if that lacks a chosen service."""
    offered = await context.cloud.services.offered() if isinstance(context.cloud, ServesClusters) else frozenset[str]()
    wanted = enabled_addons(declaration, context.name, offered)
    for name in sorted(wanted & CLOUD_SERVICES - offered):
        raise Refusal(f"the cloud has no {name.capitalize()}", where=context.name, fix=f"remove `addons.{name}`")
    return wanted


@dataclass(frozen=True, slots=True)
class _Installation:
    """Probe and apply of one add-on; `declared` are the document's own objects, which may not exist yet.

    With `default`, its class is the default unless the users have one. `login` is its access to the cloud.
    """

    context: ClusterContext
    addon: Addon
    wanted: bool
    declared: Sequence[Manifest]
    default: bool = True
    login: CloudAccess | None = None

    def step(self) -> Step:
        context, addon = self.context, self.addon
        step = context.step(addon.name, addon.title, self.probe, self.apply, deadline=READY_TIMEOUT + 60)
        if not self.wanted:
            return replace(step, requires=frozenset({context.id("access")}))
        # A new pod on a node that is about to be drained or changed would only have to move again.
        phases = ("ready", "cloud") if self.login else ("ready",)
        planes = [node for node in context.blueprint.layout.control_planes if context.is_reachable(node)]
        after = frozenset(context.id(phase, node) for phase in phases for node in planes)
        return replace(
            step, requires=frozenset(context.id(phase, context.first_control_plane) for phase in phases), after=after
        )

    async def probe(self) -> Sequence[Change]:
        try:
            if not await api_problem(self.context):
                desired, surplus = await self._compare(await self.context.api())
                return await object_changes(self.context, desired) + [
                    Change("delete", object_name(one)) for one in surplus
                ]
        except Unknown:
            # A cluster of a former release gets the add-ons' certificate in this run.
            pass
        return single_change("create", self.addon.title) if self.wanted else []

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        api = await self.context.api()
        desired, surplus = await self._compare(api)
        for thing in reversed(surplus):
            await api.delete(await api.path_of(thing), uid=thing["metadata"]["uid"])
        if desired:
            await self._install(api, desired, report)
        report(f"{self.addon.title}: {'installed' if desired else 'removed'}")

    async def _compare(self, api: Cluster) -> tuple[list[Manifest], list[Manifest]]:
        """The objects that should exist, and the existing ones that should not."""
        cloud = await self.login.client() if self.login and self.wanted else None
        render = partial(addon_objects, self.addon, self.context.blueprint, cloud=cloud)
        objects = render(default=self.default)
        others = await self._alternatives(api, objects) if self.wanted else []
        if not self.wanted or {*map(object_name, objects)} & {*map(object_name, others)}:
            # The first object is made first and deleted last. Definitions stay: the users' objects would go with them.
            left = await _existing(api, objects) if await get_live(api, objects[0]) else []
            return [], [one for one in left if self.addon.owns(one) and one["kind"] != "CustomResourceDefinition"]
        return render(default=False) if any(map(self.addon.is_default, others)) else objects, []

    async def _alternatives(self, api: Cluster, objects: Sequence[Manifest]) -> list[Manifest]:
        """The users' objects of the kind that offers this add-on, and those that only one installation can have."""
        offer, single = objects[-1], [one for one in objects if one["kind"] in _SINGLE]
        live = await _existing(api, single)
        if await api.serves(offer):
            listed: Sequence[Manifest] = await api.list((await api.path_of(offer)).rpartition("/")[0], dict)
            live += [thing | {"kind": offer["kind"]} for thing in listed]
        kinds = {one["kind"] for one in (offer, *single)}
        return [one for one in live if not _is_gondoliers(one)] + [one for one in self.declared if one["kind"] in kinds]

    async def _install(self, api: Cluster, objects: Sequence[Manifest], report: Report) -> None:
        """Offer it only once it has run: an API that nobody answers, for one, keeps namespaces from being deleted."""
        *parts, offer = objects
        if foreign := [object_name(one) for one in await _existing(api, parts) if not self.addon.owns(one)]:
            raise Refusal(
                f"not created by Gondolier: {', '.join(foreign)}", where=api.name, fix=self._or_off("delete it")
            )
        for manifest in parts:
            await api.apply(manifest)
        if await get_live(api, offer) is None:
            await self._wait(api, parts[-1], report)
        await api.apply(offer)

    async def _wait(self, api: Cluster, deployment: Manifest, report: Report) -> None:
        labels, state = paths.selector(deployment["spec"]["selector"]["matchLabels"]), ""

        async def pending() -> Sequence[Change]:
            nonlocal state
            pods = await api.list(paths.pods("kube-system"), PodRow, labels=labels)
            state = ", ".join(sorted({pod_summary(pod).status for pod in pods})) or "no pod"
            return [] if any(map(pod_ready, pods)) else single_change("wait", self.addon.title, state)

        try:
            async with asyncio.timeout(READY_TIMEOUT):
                await wait_until_done(pending, report)
        except TimeoutError:
            image = deployment["spec"]["template"]["spec"]["containers"][0]["image"]
            fix = self._or_off(f"look at {object_name(deployment)} in kube-system, which needs the image {image}")
            raise Trouble(f"{self.addon.title} did not start: {state}", where=api.name, fix=fix) from None

    def _or_off(self, fix: str) -> str:
        return f"{fix}, or set `addons.{self.addon.switch or self.addon.name}: false`"


def _is_gondoliers(thing: Manifest) -> bool:
    return LABELS.items() <= dict(thing["metadata"].get("labels") or {}).items()


async def _existing(api: Cluster, manifests: Sequence[Manifest]) -> list[Manifest]:
    found = await asyncio.gather(*(get_live(api, manifest) for manifest in manifests))
    return [live for live in found if live is not None]
