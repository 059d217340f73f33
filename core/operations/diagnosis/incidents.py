"""Writes incident reports."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Sequence
from datetime import UTC, datetime
from functools import partial

from core.api.live.diagnosis import DiagnosisApi
from core.api.live.incidents import Incident
from core.api.objects import Target
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Forbidden
from core.kube.describe.describing import description
from core.kube.incidents import sections
from core.kube.incidents.secrets import public_words, read_pod_manifests, read_secret_values
from core.kube.objects.editing import read_object, to_yaml
from core.kube.objects.relations import owners, used_by
from core.kube.operations import rollout
from core.kube.rows import PodRow
from core.kube.tables.kinds import POD
from core.operations.connections import ClusterClient, ClusterConnections, client_of
from core.operations.log_groups import pod_selector
from core.support.cleaning import clean_line, clean_text
from core.support.errors import NotFound, Trouble
from core.support.redact.known import KnownSecrets
from core.support.redact.objects import hide_secrets, secrets_in

_ROLLOUTS = ("Deployment", "StatefulSet", "DaemonSet")
_LONGEST_PART = 60_000

_READ_FIRST = "Read the file before you pass it on."
_HIDDEN = f"The values of Secrets and what looks like a credential are hidden; other secrets are not. {_READ_FIRST}"
_UNREAD = (
    "The Secrets of the namespace could not be read ({}), so their values may be in logs and events: "
    f"only what looks like a credential is hidden. {_READ_FIRST}"
)

Part = tuple[str, Callable[[], Awaitable[Sequence[str]]]]
"""The title of a part, and what reads its lines."""


class Incidents:
    """Implements `IncidentsApi`."""

    def __init__(self, connections: ClusterConnections, diagnosis: DiagnosisApi | None = None) -> None:
        self._connections = connections
        self._diagnosis = diagnosis

    async def report(self, target: Target) -> Incident:
        """Read all parts at once, and hide the secrets in each."""
        client = await client_of(self._connections, target)
        namespace = target.name if target.kind.id == "namespaces" else target.namespace
        manifest, pods = await asyncio.gather(_manifest(client.cluster, target), _pods(client, target))
        listed = () if isinstance(pods, Trouble) else pods
        secrets, unread = await _known_secrets(client.cluster, namespace, manifest, listed)
        sections = [*_parts(client, target, namespace, secrets, pods), *_logs(client.cluster, pods, secrets)]
        if self._diagnosis is not None:
            sections.insert(0, ("What is wrong", partial(_reasons, self._diagnosis, target)))
        texts = await asyncio.gather(*(_render_part(part, secrets) for part in sections))
        caveat = _UNREAD.format(unread) if unread else _HIDDEN
        moment = datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S UTC")
        heading = f"# {secrets.hide(str(target))}\n\nCluster {target.cluster}, {moment}.\n\n{caveat}\n"
        return Incident(clean_text("\n".join([heading, *texts])), caveat, secrets_read=not unread)


async def _manifest(cluster: Cluster, target: Target) -> Object:
    """The object; empty if it may not be read, or if it was deleted and only its events are left."""
    try:
        return await read_object(cluster, target)
    except Forbidden:
        return {}
    except NotFound:
        if await sections.has_events(cluster, target):
            return {}
        raise NotFound(f"{target} does not exist", where=str(target.cluster)) from None


async def _known_secrets(
    cluster: Cluster, namespace: str, manifest: Object, pods: Sequence[PodRow]
) -> tuple[KnownSecrets, str]:
    """The secrets that logs and events may repeat, and why the namespace's Secrets could not be read, if so."""
    public = public_words(namespace, pods)
    values = secrets_in([manifest, *await read_pod_manifests(cluster, pods[: sections.MOST_PODS])], public)
    try:
        values += await read_secret_values(cluster, namespace, public)
        unread = ""
    except Trouble as trouble:
        unread = str(trouble)
    return await asyncio.to_thread(KnownSecrets, values), unread


async def _reasons(diagnosis: DiagnosisApi, target: Target) -> Sequence[str]:
    """Why the object is not healthy: the reason in one sentence, then what was found."""
    explanation = await diagnosis.explain(target)
    return [explanation.reason, *(f"- {finding.text}" for finding in explanation.findings)]


def _parts(
    client: ClusterClient, target: Target, namespace: str, secrets: KnownSecrets, pods: Sequence[PodRow] | Trouble
) -> list[Part]:
    cluster = client.cluster
    listed = pods if not isinstance(pods, Trouble) else ()
    about = [target, *(Target(target.cluster, POD, pod.metadata.name, namespace) for pod in listed)]

    async def pod_lines() -> Sequence[str]:
        if isinstance(pods, Trouble):
            raise pods
        return sections.pod_lines(pods)

    async def hidden() -> Object:
        manifest = await read_object(cluster, target)
        manifest["metadata"].pop("managedFields", None)
        return await asyncio.to_thread(hide_secrets, manifest, known=secrets)

    async def described() -> Sequence[str]:
        return description(await hidden())

    async def yaml() -> Sequence[str]:
        return to_yaml(await hidden()).splitlines()

    async def related() -> Sequence[str]:
        above, below = await owners(cluster, target, client.kinds), await used_by(cluster, target)
        return [*(f"owned by {owner}" for owner in above), *map(str, below)] or ["none"]

    leading: list[Part] = [
        ("Pods", pod_lines),
        ("Events", lambda: sections.events(cluster, namespace, () if target.kind.id == "namespaces" else about)),
    ]
    leading += [("Rollout", lambda: rollout.status_lines(cluster, target))] if target.kind.built_in in _ROLLOUTS else []
    return [*leading, ("Description", described), ("Related objects", related), ("YAML", yaml)]


def _logs(cluster: Cluster, pods: Sequence[PodRow] | Trouble, secrets: KnownSecrets) -> list[Part]:
    """The logs of the first pods, which are those with problems."""
    if isinstance(pods, Trouble):
        return []

    def part(pod: PodRow, container: str, previous: bool) -> Part:
        async def lines() -> Sequence[str]:
            collected = await sections.log(cluster, pod, container, previous=previous)
            # Hidden before they are cut: half of a secret would not be recognized.
            whole = await asyncio.to_thread(_without_secrets, "\n".join(collected), secrets)
            return [line[: sections.LONGEST_LINE] for line in whole.splitlines()]

        before = ", before the last restart" if previous else ""
        return f"Log of {container} in {pod.metadata.name}{before}", lines

    collected = []
    for pod in pods[: sections.MOST_PODS]:
        statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
        for status in statuses:
            collected += [part(pod, status.name, True)] if status.restart_count else []
            collected.append(part(pod, status.name, False))
    return collected


async def _render_part(part: Part, secrets: KnownSecrets) -> str:
    """A part as Markdown; a fault is its text and harms no other part."""
    title, read_lines = part
    try:
        text = "\n".join(await read_lines())
    except Trouble as trouble:
        text = f"cannot be read: {trouble}"
    hidden = await asyncio.to_thread(_without_secrets, text, secrets)
    if len(hidden) > _LONGEST_PART:
        hidden = f"{hidden[:_LONGEST_PART]}\n… cut after {_LONGEST_PART:,} characters"
    # A fence that is longer than every one inside.
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", hidden))])
    return f"## {clean_line(secrets.hide(title))}\n\n{fence}text\n{hidden or 'none'}\n{fence}\n"


def _without_secrets(text: str, secrets: KnownSecrets) -> str:
    """Hide before and after cleaning: a secret may have control characters, and colours may interrupt one."""
    return secrets.redact(clean_text(secrets.hide(text)))


async def _pods(client: ClusterClient, target: Target) -> Sequence[PodRow] | Trouble:
    """The pods of an object or of a namespace, those with problems first."""
    cluster = client.cluster
    try:
        if target.kind.id == "namespaces":
            return await sections.read_pods(cluster, target.name)
        if target.kind == POD:
            return await sections.read_pods(cluster, target.namespace, name=target.name)
        labels = pod_selector(await read_object(cluster, target))
        return await sections.read_pods(cluster, target.namespace, labels) if labels else ()
    except Trouble as trouble:
        return trouble
