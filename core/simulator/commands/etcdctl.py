"""etcdctl and calicoctl."""

from __future__ import annotations

from core.simulator.etcd.etcdctl.command import etcdctl
from core.simulator.network.calicoctl import calicoctl
from core.simulator.shell.calls import Call, command


@command("etcdctl")
async def run_etcdctl(call: Call) -> int:
    """Sends a request to the machine's etcd, or to another one."""
    output = await etcdctl(call.world, call.machine, call.arguments)
    call.out(output.stdout)
    call.err(output.stderr)
    return output.status


@command("calicoctl")
async def run_calicoctl(call: Call) -> int:
    """Reads or changes Calico's datastore."""
    document = await call.stdin.read() if "-" in call.arguments else b""
    output = await calicoctl(call.world, call.machine, call.arguments, call.environ, document.decode())
    call.out(output.stdout)
    call.err(output.stderr)
    return output.status
