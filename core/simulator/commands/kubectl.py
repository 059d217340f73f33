"""kubectl, as far as it is used on machines: whether the API server in a kubeconfig is ready."""

from __future__ import annotations

from core.simulator.api_connection import ApiConnection
from core.simulator.machine.program import ProgramFailed
from core.simulator.shell.calls import Call, command


@command("kubectl")
async def kubectl(call: Call) -> int:
    """Answers `get --raw=/readyz`."""
    flags = dict(word.split("=", 1) for word in call.arguments if word.startswith("--") and "=" in word)
    if "get" not in call.arguments or flags.get("--raw") != "/readyz":
        call.err(f"gondolier simulator: unknown command: kubectl {' '.join(call.arguments)}\n")
        return 127
    try:
        ready = ApiConnection(call.world, call.machine, flags.get("--kubeconfig", "")).usable()
    except ProgramFailed as failed:
        call.err(f"{failed.text}\n")
        return 1
    if ready:
        call.out("ok")
        return 0
    call.err("The connection to the server was refused - did you specify the right host or port?\n")
    return 1
