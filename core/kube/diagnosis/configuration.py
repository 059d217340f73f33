"""Whether a container is older than a ConfigMap that it reads only as it starts.

Variables and files with a `subPath` keep their old content, while the kubelet renews a whole mounted volume
(kubernetes.io, "ConfigMaps", "Mounted ConfigMaps are updated automatically").
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

from core.api.live.diagnosis import ActionLink, Finding
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import METADATA, TypedRows
from core.kube.diagnosis.facts import Facts
from core.kube.diagnosis.objects import ConfigMap, FullContainer, Pod
from core.kube.diagnosis.phrases import duration, seconds_since
from core.kube.rows import PodRow
from core.kube.tables.kinds import CONFIG_MAP

ConfigMaps = Mapping[tuple[str, str], ConfigMap]
"""By namespace and name."""


class Use(NamedTuple):
    """A container reads this `key` of a ConfigMap once; "" stands for all keys."""

    container: str
    config_map: str
    key: str = ""


class _ConfigMapRows(TypedRows[ConfigMap]):
    accept = METADATA


async def read_config_maps(cluster: Cluster, namespace: str = "") -> ConfigMaps:
    """The ConfigMaps of a namespace or of all, without their content."""
    path = paths.collection(CONFIG_MAP.version, CONFIG_MAP.resource, namespace or None)
    pages = cluster.pages(path, _ConfigMapRows(ConfigMap))
    return {(row.metadata.namespace, row.metadata.name): row async for rows, _ in pages for row in rows}


def uses_of(pod: Pod) -> tuple[Use, ...]:
    """What the containers of a pod read from ConfigMaps only once."""
    return tuple(use for each in (*pod.spec.init_containers, *pod.spec.containers) for use in _uses(each, pod))


def _uses(container: FullContainer, pod: Pod) -> Iterator[Use]:
    name = container.name
    yield from (Use(name, source.config_map_ref.name) for source in container.env_from if source.config_map_ref)
    references = (variable.value_from.config_map_key_ref for variable in container.env if variable.value_from)
    yield from (Use(name, reference.name, reference.key) for reference in references if reference)
    volumes = {volume.name: volume.config_map for volume in pod.spec.volumes}
    for mount in container.volume_mounts:
        if mount.sub_path and (source := volumes.get(mount.name)):
            yield Use(name, source.name, "" if source.items else mount.sub_path)


def changed_at(config_map: ConfigMap, key: str = "") -> datetime | None:
    """When a key, or any, was last written.

    The server keeps only when each manager last changed one of its fields (kubernetes.io, API reference,
    `ManagedFieldsEntry`), so a label counts too if the same manager owns the key.
    """
    metadata = config_map.metadata
    writers = (
        manager
        for manager in metadata.managed_fields
        for keys in (manager.fields_v1.data, manager.fields_v1.binary_data)
        if (f"f:{key}" in keys if key else keys)
    )
    return max(filter(None, (metadata.creation_timestamp, *(writer.time for writer in writers))), default=None)


def started_at(pod: PodRow, container: str) -> datetime | None:
    """When a running container was started. The node's clock may be behind, but not before the pod's creation."""
    status = pod.status.of_container(container)
    if status is None or status.state.running is None or pod.metadata.deletion_timestamp is not None:
        return None
    return max(filter(None, (status.state.running.started_at, pod.metadata.creation_timestamp)), default=None)


def outdated_use(pod: PodRow, uses: Sequence[Use], config_maps: ConfigMaps) -> tuple[Use, datetime] | None:
    """The first use whose ConfigMap has changed since its container started, and when."""
    for use in uses:
        config_map, started = config_maps.get((pod.metadata.namespace, use.config_map)), started_at(pod, use.container)
        if config_map and started and (changed := changed_at(config_map, use.key)) and changed > started:
            return use, changed
    return None


def older_than_configuration(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """It runs with what a ConfigMap had before its last change."""
    if not facts.config_maps or (outdated := outdated_use(pod, uses_of(pod), facts.config_maps)) is None:
        return
    (use, changed), metadata = outdated, pod.metadata
    ago = duration(seconds_since(changed, facts.now))
    text = f"{metadata.name} is older than its ConfigMap {use.config_map}, which changed {ago} ago: restart it"
    link = ActionLink("describe", facts.target(CONFIG_MAP, use.config_map, metadata.namespace))
    yield Finding("outdated", text, "warn", link=link, remedies=facts.change(pod, "restart"), container=use.container)
