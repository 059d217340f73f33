"""Somebody with an empty home takes a history's Docker host over, as a machine of an inventory."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Iterator
from contextlib import contextmanager

import yaml

from core.environment.access.ssh_keys import host_key
from core.simulator.messages import MachineStatus
from tests.simulator.histories import commands
from tests.simulator.histories.canaries import host_machine
from tests.simulator.histories.databases import running_databases
from tests.simulator.histories.documents import HOST, Object, component
from tests.simulator.histories.operator import Operator
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.histories.versions import settled_databases


def take_over_the_host(operator: Operator, kill_at: int | None) -> None:
    """Its database logs in and has its row. The history then goes on as if that had not happened."""
    if not (before := settled_databases(operator)):
        return
    sandbox, document = operator.sandbox, operator.settled_document()
    with _undone(sandbox):
        provider = {"kind": "inventory", "machines": [_entry(sandbox, host_machine(document))]}
        taken = {"environment": "lab", "protected": True, "provider": provider}
        (file := sandbox.directory / "taken.yaml").write_text(
            yaml.safe_dump(taken | {"components": [component(document, HOST)]})
        )
        for moment in dict.fromkeys((kill_at, None)):
            words = ["up", str(file), "--yes", "--take-over", "taken"]
            result = commands.run(sandbox.directory / "empty", words, moment)
            print(f"$ gondolier {' '.join(words)} -> {result.code}", flush=True)
        assert result.code == 0, result.output
        assert running_databases(sandbox)[HOST].row == before[HOST].row


def _entry(sandbox: Sandbox, name: str) -> Object:
    machines = asyncio.run(sandbox.simulator.request("machines", list[MachineStatus], environment="lab"))
    machine, keys = next(machine for machine in machines if machine.name == name), sandbox.home / "keys" / "lab"
    login = {"host_key": host_key(keys, name), "key_file": str(keys / "login")}
    return {"name": "taken", "address": machine.address, "port": machine.port} | login


@contextmanager
def _undone(sandbox: Sandbox) -> Iterator[None]:
    """After a failure, the sandbox stays as it is."""
    sandbox.stop()
    copy = shutil.copytree(sandbox.directory, sandbox.directory.with_name("before-take-over"))
    try:
        yield
        sandbox.stop()
        shutil.rmtree(sandbox.directory)
        shutil.copytree(copy, sandbox.directory)
    finally:
        shutil.rmtree(copy)
