"""Reads what the variables of a pod's containers refer to."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace

from core.api.objects import Target
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.describe.variables import ABSENT, containers_of, hidden, sources_of, variables_text
from core.kube.objects.editing import path_of, read_object
from core.kube.tables.kinds import CONFIG_MAP, SECRET
from core.support.errors import NotFound

Reveal = Callable[[Target], Awaitable[Mapping[str, bytes]]]


async def read_variables(cluster: Cluster, pod: Target, reveal: Reveal | None) -> str:
    """The variables as text; the values of Secrets come from `reveal`, and are hidden without it."""
    manifest = await read_object(cluster, pod)
    containers = containers_of(manifest, pod.container)
    sources = sources_of(containers)
    kinds = {kind.kind: kind for kind in (CONFIG_MAP, SECRET)}
    targets = (replace(pod, kind=kinds[kind], name=name, uid="", container="", row=None) for kind, name in sources)
    values = await asyncio.gather(*(_values(cluster, target, reveal) for target in targets))
    return variables_text(manifest, containers, dict(zip(sources, values, strict=True)))


async def _values(cluster: Cluster, target: Target, reveal: Reveal | None) -> Mapping[str, str] | str:
    try:
        if target.kind == SECRET and reveal is not None:
            return {key: value.decode(errors="backslashreplace") for key, value in (await reveal(target)).items()}
        manifest = await cluster.get(path_of(target))
    except NotFound:
        return ABSENT
    except Forbidden:
        return "may not be read"
    if manifest is None:
        return ABSENT
    values: Mapping[str, str] = manifest.get("data") or {}
    return hidden(values) if target.kind == SECRET else values
