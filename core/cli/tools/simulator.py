"""`gondolier simulator`: the process behind the provider `simulated`, and its faults.

The simulator is a test tool of this computer with a socket of its own, so this command does not go through the backend.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Any, TypeVar

import click

from core.cli.arguments import (
    CLUSTER,
    Choice,
    Targets,
    complete_environment,
    completing,
    name_and_value,
    target_argument,
)
from core.cli.command_group import HelpGroup
from core.cli.output import columns, say
from core.cli.running import (
    NOT_FOUND,
    REFUSED,
    json_option,
    print_json,
    print_result,
    reporting_errors,
    run,
    stop,
)
from core.opening import open_index
from core.simulator.faults import KINDS, FaultKind, Value
from core.support.errors import NotFound, Trouble
from core.support.spelling import counted, did_you_mean, name_advice

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.index import IndexApi
    from core.simulator.client import Client
    from core.simulator.messages import SimulatorStatus

Result = TypeVar("Result")


@click.group(cls=HelpGroup)
def simulator() -> None:
    """Control the simulated machines of this home directory, and inject faults.

    They live in a background process that is started when needed, and stops when nothing has used it for a while.
    """


def _client() -> Client:
    from core.api.local.files import home_directory, prepare
    from core.simulator.client import Client

    home = home_directory()
    prepare(home)
    return Client(home)


def _run(work: Awaitable[Result]) -> Result:
    async def inside() -> Result:
        return await work

    with reporting_errors():
        return asyncio.run(inside())


@simulator.command()
@json_option
def status(as_json: bool) -> None:
    """Show whether the simulator runs, and its machines; does not start it."""
    _print_status(_run(_client().status()), as_json=as_json)


def _print_status(state: SimulatorStatus | None, *, as_json: bool) -> None:
    import msgspec

    if as_json:
        print_json({"running": state is not None, **(msgspec.to_builtins(state) if state else {})})
        return
    for line in _status_lines(state) if state else ["the simulator is not running"]:
        say(line)


def _status_lines(state: SimulatorStatus) -> list[str]:
    limit = f"stops after {state.idle_limit:.0f} s unused" if state.idle_limit else "never stops by itself"
    machines = ", ".join(f"{name} {count}" for name, count in state.machines.items()) or "none"
    return [
        f"process      {state.process}, up for {state.uptime:.0f} s, {limit}",
        f"network      {state.network}",
        f"pace         {state.pace:g}",
        f"machines     {machines}",
        f"connections  {state.connections}",
        f"memory       {state.memory / 1024**2:.0f} MiB",
        f"faults       {state.faults}",
    ]


@simulator.command()
@click.option("--idle", type=click.FloatRange(min=0), help="Seconds unused after which it stops, 0: never.")
@click.option("--pace", type=click.FloatRange(min=0.1), help="The factor by which everything is slower; it is saved.")
@json_option
def start(idle: float | None, pace: float | None, as_json: bool) -> None:
    """Start the simulator; a running one takes these settings."""
    _print_status(_run(_start(idle, pace)), as_json=as_json)


async def _start(idle: float | None, pace: float | None) -> SimulatorStatus:
    client = _client()
    await client.request("adjust", type(None), idle=idle, pace=pace)
    return await client.start()


@simulator.command(name="stop")
@click.option("--force", is_flag=True, help="Also while a run works in it, which then fails or waits in vain.")
@json_option
def stop_(force: bool, as_json: bool) -> None:
    """Stop the simulator; its state is kept, and it starts again when needed."""
    if busy := "" if force else run(_describe_active_run, local=True):
        stop(REFUSED, f"refused: {busy} – wait for it or cancel it; --force stops the simulator all the same")
    stopped = _run(_client().stop())
    print_result("simulator stopped" if stopped else "the simulator was not running", as_json=as_json, stopped=stopped)


async def _describe_active_run(backend: BackendApi) -> str:
    """The current run on simulated machines, "" if there is none."""
    for status in await backend.environments.list():
        if status.simulated and (process := await backend.foreground.lock_holder(status.environment)):
            return f"a run on {status.environment} is in progress (process {process})"
    return ""


@simulator.command()
@json_option
def kinds(as_json: bool) -> None:
    """List the kinds of faults with their parameters."""
    if as_json:
        print_json([{**asdict(kind), "takes": dict(kind.takes)} for kind in KINDS.values()])
        return
    rows = [["kind", "strikes", "takes", "what happens"], *(_kind_row(kind) for kind in KINDS.values())]
    for line in columns(rows):
        say(line)


def _kind_row(kind: FaultKind) -> list[str]:
    takes = " ".join(f"{name}={_format_value(value)}" for name, value in kind.takes.items())
    times = {None: "", 1: "; once"}.get(kind.count, f"; {kind.count} times")
    return [kind.name, "/".join(kind.scopes), takes, f"{kind.sentence}{times}"]


def _format_value(value: Value) -> str:
    return f"{value:g}" if isinstance(value, float | int) else value


@simulator.command()
@json_option
def faults(as_json: bool) -> None:
    """List the faults that are active."""
    active = _run(_active())
    if as_json:
        print_json(active)
        return
    for line in columns([["number", "kind", "strikes", "with", "left"], *(_fault_row(fault) for fault in active)]):
        say(line)


async def _active() -> list[dict[str, Any]]:
    return await _client().request("faults", list[dict[str, Any]])


def _fault_row(fault: dict[str, Any]) -> list[str]:
    target = "/".join(part for part in (fault["environment"], fault["machine"], fault["pod"]) if part)
    parameters = " ".join(f"{name}={_format_value(value)}" for name, value in fault["parameters"].items())
    times = "" if fault["left"] is None else counted(fault["left"], "time")
    seconds = "" if fault["until"] is None else f"{max(0.0, fault['until'] - time.time()):.0f} s"
    return [str(fault["id"]), fault["kind"], target, parameters, " ".join(part for part in (times, seconds) if part)]


def _machine_targets(index: IndexApi, _environment: str, word: str) -> Sequence[str]:
    environment, slash, _ = word.partition("/")
    return [f"{environment}/{name}" for name in index.machines(environment)] if slash else index.environments()


@simulator.command()
@click.argument("kind", type=Choice(list(KINDS)), metavar="KIND")
@click.argument("target", metavar="ENVIRONMENT[/MACHINE]", shell_complete=completing(_machine_targets))
@click.argument("parameters", metavar="[NAME=VALUE]...", nargs=-1)
@click.option("--pod", default="", help="The name prefix of the affected pods.")
@click.option("--count", type=click.IntRange(min=1), help="How many times it occurs.")
@click.option("--for", "duration", type=click.FloatRange(min=0, min_open=True), help="Seconds until the fault ends.")
@json_option
def inject(
    kind: str,
    target: str,
    parameters: tuple[str, ...],
    *,
    pod: str,
    count: int | None,
    duration: float | None,
    as_json: bool,
) -> None:
    """Inject a fault, for example `inject slow-machine demo/kube-2 factor=10 --for 60`.

    The command `kinds` lists every KIND with what it takes.
    """
    environment, machine = _parse_target(target)
    values = {name: _value(KINDS[kind], name, text) for name, text in map(name_and_value, parameters)}
    limits = {"count": count, "duration": duration}
    number, machines = _run(_inject(environment, machine, kind=kind, parameters=values, pod=pod, **limits))
    exists = any(machine in ("", name) for name in machines)
    lines = [f"fault {number}: {KINDS[kind].sentence}"]
    if not exists:
        question = did_you_mean(machine, machines) if machines else did_you_mean(environment, _environments())
        lines.append(
            " – ".join(filter(None, (f"{target} does not exist yet: the fault takes effect when it does", question)))
        )
    print_result("\n".join(lines), as_json=as_json, id=number, exists=exists)


def _environments() -> Sequence[str]:
    with reporting_errors(), open_index(local=True) as index:
        return index.environments()


def _parse_target(target: str) -> tuple[str, str]:
    environment, slash, machine = target.partition("/")
    if not environment or "/" in machine or bool(slash) != bool(machine):
        raise click.UsageError(f"{target!r}: expected ENVIRONMENT or ENVIRONMENT/MACHINE")
    return environment, machine


async def _inject(environment: str, machine: str, **options: Any) -> tuple[int, list[str]]:
    """The number of the new fault, and the machines of its environment."""
    from core.simulator.messages import MachineStatus

    client = _client()
    # Asked before: a machine that vanishes is not there afterwards.
    machines = await client.request("machines", list[MachineStatus], environment=environment)
    fault = await client.request("inject", dict[str, Any], environment=environment, machine=machine, **options)
    return fault["id"], [status.name for status in machines]


def _value(kind: FaultKind, name: str, text: str) -> Value:
    """A parameter's value; the simulator checks whether the parameter exists."""
    if not isinstance(kind.takes.get(name), float):
        return text
    try:
        return float(text)
    except ValueError:
        raise click.UsageError(f"{name} of {kind.name} is a number, not {text!r}") from None


@simulator.command()
@click.argument("number", type=int, required=False)
@click.option("--environment", shell_complete=complete_environment, help="Clear the faults of this environment.")
@click.option("--all", "everything", is_flag=True, help="Clear all faults.")
@json_option
def clear(number: int | None, environment: str | None, everything: bool, as_json: bool) -> None:
    """Clear the fault NUMBER, those of an environment, or all."""
    if [number is not None, environment is not None, everything].count(True) != 1:
        raise click.UsageError("name a fault's NUMBER, or --environment, or --all")
    cleared = _run(_client().request("clear", int, number=number, environment=environment))
    if number is not None and not cleared:
        stop(NOT_FOUND, f"fault {number} does not exist; `gondolier simulator faults` lists the active ones")
    print_result("1 fault cleared" if cleared == 1 else f"{cleared} faults cleared", as_json=as_json, cleared=cleared)


@simulator.command()
@target_argument("ENVIRONMENT/CLUSTER", Targets((CLUSTER,)))
@click.option("--nodes", type=click.IntRange(1, 999), default=200, show_default=True, help="Nodes without machines.")
@click.option("--pods", type=click.IntRange(1, 20000), default=5000, show_default=True, help="Pods on these nodes.")
@click.option("--updates", type=click.FloatRange(0), default=500, show_default=True, help="Changes of pods a second.")
@click.option("--stop", "ends", is_flag=True, help="Remove the load.")
@json_option
def load(target: str, nodes: int, pods: int, *, updates: float, ends: bool, as_json: bool) -> None:
    """Put load on a cluster: nodes, pods and changes that exist only in its Kubernetes API.

    It ends with the simulator's process; what it made is taken away with --stop.
    """
    environment, _, cluster = target.partition("/")
    if ends:
        removed = _run(_ask_cluster("unload", environment, cluster))
        print_result(f"{counted(removed, 'node')} removed, with their pods", as_json=as_json, nodes=removed)
        return
    created = _run(_ask_cluster("load", environment, cluster, nodes=nodes, pods=pods, rate=updates))
    message = f"{counted(created, 'pod')} on {counted(nodes, 'node')}, {updates:g} changes a second"
    print_result(message, as_json=as_json, nodes=nodes, pods=created, updates=updates)


async def _ask_cluster(request: str, environment: str, cluster: str, **options: Any) -> int:
    try:
        return await _client().request(request, int, environment=environment, cluster=cluster, **options)
    except Trouble:
        # Only now, because the simulator also runs clusters that the home has abandoned.
        _require_cluster(f"{environment}/{cluster}")
        raise


def _require_cluster(target: str) -> None:
    with open_index(local=True) as index:
        components = ((name, part) for name in index.environments() for part in index.components(name))
        clusters = [f"{name}/{part.name}" for name, part in components if part.kind == CLUSTER]
    if target not in clusters:
        raise NotFound(f"there is no cluster {target}", fix=name_advice(target, clusters, "the clusters"))
