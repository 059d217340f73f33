"""If SSH does not answer, the error message contains the end of the machine's console."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from core.engine.step import Step
from core.model.phases import Phase
from core.model.schema.providers import OpenStack
from core.providers.machine_context import Node
from core.providers.openstack.provider import OpenStackCloud
from core.providers.provisioning import CONSOLE_LINES, ssh_step
from core.support.errors import Trouble, Unreachable
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report, sdk_server


class Silent:
    """A machine that accepts no connection."""

    async def wait(self, deadline: float, progress: object) -> None:
        raise Unreachable(f"10.76.0.9 port 22 did not respond in time (waited {deadline:.0f} s)", where="kube-2")


def step(cloud: object) -> Step:
    async def connect(node: Node) -> Silent:
        return Silent()

    def made(phase: Phase, title: str, probe: Any, apply: Any, **_: object) -> Step:
        return Step(phase.key, "alpha", "kube-2", phase, title, probe, apply)

    context = SimpleNamespace(cloud=cloud, connect=connect, step=made)
    return ssh_step(context, Node("kube-2", "worker", 1))


def openstack(console: str) -> OpenStackCloud:
    compute = SimpleNamespace(
        servers=lambda **_: [sdk_server("kube-2")],
        get_server_console_output=lambda id, length: {"output": console},
    )
    network = SimpleNamespace(ports=lambda **_: [], ips=lambda **_: [])
    calls = FakeCalls(SimpleNamespace(compute=compute, network=network))
    return OpenStackCloud(MARKS, OpenStack(cloud="c"), calls)


async def test_the_end_of_the_console_is_in_the_message() -> None:
    console = "\n".join(f"line {number}" for number in range(200)) + "\nKernel panic - not syncing\n"
    with pytest.raises(Trouble) as caught:
        await step(openstack(console)).apply([], Report())
    text = str(caught.value)
    assert text.startswith("kube-2: 10.76.0.9 port 22 did not respond in time (waited 240 s); the console ends with:\n")
    assert "Kernel panic - not syncing" in text
    assert "line 199" in text
    assert text.count("\nline ") == CONSOLE_LINES - 1
    assert "security groups and the routes" in caught.value.fix


async def test_what_nova_leaves_of_colours_is_removed() -> None:
    cloud = openstack("[[0;32m  OK  [0m] Finished [0;1;39mssh.service[0m in [mem 0x1]")
    assert await cloud.console("kube-2") == "[  OK  ] Finished ssh.service in [mem 0x1]"


async def test_an_empty_console_leaves_the_message_unchanged() -> None:
    with pytest.raises(Unreachable, match=r"^kube-2: 10\.76\.0\.9 port 22 did not respond in time \(waited 240 s\)$"):
        await step(openstack("  \n")).apply([], Report())


async def test_a_provider_without_consoles_leaves_the_message_as_it_is() -> None:
    with pytest.raises(Unreachable, match=r"^kube-2: 10\.76\.0\.9 port 22 did not respond in time \(waited 240 s\)$"):
        await step(object()).apply([], Report())
