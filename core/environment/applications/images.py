"""Reads the images of an environment's pods: own ones from their archives, others on a node or at their registry."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.engine.step import Report
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.kube.rows import PodRow
from core.machines.images.cri import present_facts, pull
from core.machines.images.registry import registry_facts
from core.model.attachments.images import is_own
from core.model.images.facts import ImageFacts, parse_facts
from core.model.images.well_known import well_known_facts
from core.model.schema.container import Application, TemporaryVolume
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers.kubeconfig import Kubeconfig
from core.model.schema.registry import Registry
from core.store.images.keeping import find_image
from core.store.secrets import read_secret
from core.store.surroundings import surroundings
from core.support.errors import Transient, Trouble
from core.workloads.images import IMAGE_FIX, Facts, ImageUnavailable

_FINAL = ("not found", "manifest unknown", "denied", "unauthorized", "no basic auth", "no match", "no such host")
"""The errors of a pull that a second attempt would get too."""


def own_facts(context: EnvironmentContext, image: str) -> ImageFacts | None:
    """The facts of an own image, from the configuration in its archive; None for any other image."""
    own = find_image(context.store, context.name, image) if is_own(image) else None
    return parse_facts(json.loads(own.text).get("config"), image) if own else None


@dataclass(frozen=True, slots=True)
class NodeImages:
    """Implements `PodImages` for a cluster of ours, whose nodes have the mirrors, bundles and routes that pods use."""

    context: EnvironmentContext
    cluster: ClusterContext
    _facts: dict[str, ImageFacts] = field(default_factory=dict)

    async def known(self, pod: KubernetesPod) -> Facts:
        with suppress(Trouble, OSError):
            for image in self._unread(pod):
                nodes = await self._nodes(pod) if self.cluster.api_exists else ()
                if nodes and (facts := await present_facts(await self.cluster.connect(nodes[0]), image)):
                    self._facts[image] = facts
        return self._of(pod)

    async def read(self, pod: KubernetesPod, report: Report) -> Facts:
        for application in pod.applications:
            if application.image in self._unread(pod) and (problem := await self._read(pod, application, report)):
                self._refuse_unread(application, problem)
        return self._of(pod)

    def _of(self, pod: KubernetesPod) -> Facts:
        return {each.name: facts for each in pod.applications if (facts := self._cached(each.image))}

    def _unread(self, pod: KubernetesPod) -> list[str]:
        return [each.image for each in pod.applications if not (is_own(each.image) or self._cached(each.image))]

    def _cached(self, image: str) -> ImageFacts | None:
        return own_facts(self.context, image) or self._facts.get(image)

    async def _read(self, pod: KubernetesPod, application: Application, report: Report) -> str:
        """Read an image on the first node whose runtime answers; returns why it cannot be pulled, or ""."""
        failure: Trouble = Transient("no node answers", where=self.cluster.name)
        for node in await self._nodes(pod):
            try:
                return await self._read_on(node, application.image, report)
            except Trouble as trouble:
                failure = trouble
        raise Transient(f"the image {application.image} cannot be read: {failure.what}", where=failure.where)

    async def _read_on(self, node: Node, image: str, report: Report) -> str:
        connection, problem = await self.cluster.connect(node), ""
        if (facts := await present_facts(connection, image)) is None:
            report(f"{node.name}: pulling {image}")
            problem = await pull(connection, image, _login(self.cluster.blueprint.cluster.registry, image))
            facts = await present_facts(connection, image)
        if facts is None:
            return problem or "it was deleted right after its pull"
        self._facts[image] = facts
        return ""

    def _refuse_unread(self, application: Application, problem: str) -> None:
        """Without data at stake, the kubelet has the last word: it may have further logins, and says what is wrong."""
        if not any(words in problem.lower() for words in _FINAL):
            raise Transient(f"the image {application.image} cannot be pulled: {problem}", where=self.cluster.name)
        if not all(isinstance(volume, TemporaryVolume) for volume in application.volumes.values()):
            raise ImageUnavailable(f"image not available\n{application.name}: {problem}", fix=IMAGE_FIX)

    async def _nodes(self, pod: KubernetesPod) -> Sequence[Node]:
        """The nodes that answer, beginning with those that are likeliest to run the pod, so that no pull is wasted."""
        cluster, tenant = self.cluster, self.context.tenant
        rows = await (await cluster.api()).list(paths.pods(tenant.namespace), PodRow, labels=tenant.selector(pod.name))
        used = {row.spec.node_name for row in rows}
        nodes = (node for node in cluster.blueprint.layout.nodes if cluster.exists(node) and cluster.is_reachable(node))
        return sorted(
            nodes, key=lambda node: (node.name not in used, not node.runs_pods, node.pool != (pod.pool or ""))
        )


@dataclass(frozen=True, slots=True)
class RegistryImages:
    """Implements `PodImages` for an existing cluster, whose nodes are out of reach."""

    registry: Registry
    _answers: dict[str, ImageFacts | Trouble] = field(default_factory=dict)

    @classmethod
    def of(cls, provider: Kubeconfig) -> RegistryImages:
        return cls(Registry(logins=provider.registry_logins))

    async def known(self, pod: KubernetesPod) -> Facts:
        facts = await asyncio.gather(*(self.of_image(application.image) for application in pod.applications))
        return {application.name: each for application, each in zip(pod.applications, facts, strict=True) if each}

    async def read(self, pod: KubernetesPod, report: Report) -> Facts:
        facts = await self.known(pod)
        for application in (each for each in pod.applications if each.name not in facts):
            reason = self._answers[application.image]
            report(f"the volumes that {application.image} declares are not known: {reason}", "warning")
        return facts

    async def of_image(self, image: str) -> ImageFacts | None:
        """What the registry says, or else what is well known."""
        if image not in self._answers:
            self._answers[image] = await self._ask(image)
        answer = self._answers[image]
        return answer if isinstance(answer, ImageFacts) else well_known_facts(image)

    async def _ask(self, image: str) -> ImageFacts | Trouble:
        if not surroundings().is_own:
            # The name of an image could lead to any host in the server's network.
            return Trouble("a server asks no registry")
        try:
            return await registry_facts(image, _login(self.registry, image))
        except Trouble as trouble:
            return trouble


def _login(registry: Registry, image: str) -> tuple[str, str] | None:
    credentials = registry.login_for(image)
    return (credentials.username, read_secret(credentials.password)) if credentials else None
