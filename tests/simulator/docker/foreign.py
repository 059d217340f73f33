"""Containers and volumes on a Docker host that the product did not make."""

from __future__ import annotations

from core.simulator.docker.engine import Engine


async def theirs(engine: Engine, name: str, **marks: str) -> str:
    """A running foreign container, and a volume with the same name."""
    engine.images.add("redis:7")
    mounts = [{"Type": "volume", "Source": name, "Target": "/data"}]
    labels = {key: value for key, value in marks.items() if value}
    container = engine.create(name, {"Image": "redis:7", "Labels": labels, "HostConfig": {"Mounts": mounts}})
    await engine.start(container)
    return container.id
