"""The scripts that try the pod network, and list the firewall."""

from __future__ import annotations

from core.simulator.network.routes import objects_of_cluster, pod_at
from core.simulator.shell.calls import Call, read_lines
from core.simulator.shell.scripts import script


@script(r"# Sends packets from pods\.")
async def send_packets(call: Call, text: str) -> int:
    """Simulated pods share the routes of their machine, and packets of any size pass."""
    for line in (await read_lines(call.stdin))[1:]:
        _, kind, address = line.split()
        call.out(f"{line} {'ok' if _is_answered(call, kind, address) else 'failed'}\n")
    return 0


def _is_answered(call: Call, kind: str, address: str) -> bool:
    if kind == "dns":
        return call.world.route(call.machine, address, 53) is not None
    objects = objects_of_cluster(call.machine)
    return objects is not None and pod_at(objects, address) is not None


@script(r"# Lists the rules of the firewall\.")
async def list_rules(call: Call, text: str) -> int:
    """Simulated machines have no firewall."""
    call.out("forwarding 1\n")
    return 0
