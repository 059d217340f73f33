"""Runs the whole lifecycle of an environment and prints its traces on the host before, during and after, as JSON.

Arguments: home, subnet. Run it in separate mount and network namespaces.
"""

from __future__ import annotations

import asyncio
import json
import sys
from pathlib import Path

from core.providers.nspawn.cgroups import under_systemd
from core.support.programs import run
from tests.machines.nspawn_box import Box, traces


async def life(box: Box) -> dict[str, object]:
    mark = box.names.mark
    cloud = box.cloud()
    before = traces(box.home, mark)
    await asyncio.gather(*(cloud.create(box.spec(name), box.report) for name in ("kube-1", "kube-2", "gateway-1")))
    reached = await _reached(box, "kube-1", "kube-2")
    await cloud.stop("kube-2", box.report)
    await cloud.delete("gateway-1", box.report)
    between = traces(box.home, mark)
    await cloud.remove_all(box.report)
    after = traces(box.home, mark)
    return {
        "before": before,
        "between": between,
        "after": after,
        "reached": reached,
        "own_cgroups": not under_systemd(),
    }


async def _reached(box: Box, source: str, target: str) -> bool:
    """Whether one machine reaches another while forwarding is denied by default, as a Docker engine sets it."""
    if not under_systemd():
        await run("iptables", "-P", "FORWARD", "DROP")
    machines = await box.cloud().machines()
    ping = f"ping -c 1 -W 5 -q {machines[target].address} > /dev/null && echo reached || echo lost"
    return await box.ssh(machines[source], ping) == "reached"


async def main() -> None:
    box = Box(Path(sys.argv[1]), subnet=sys.argv[2])
    try:
        print(json.dumps(await life(box)))
    finally:
        await box.cloud().remove_all(box.report)


asyncio.run(main())
