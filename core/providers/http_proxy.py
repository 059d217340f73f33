"""Configures an HTTP proxy for a machine's downloads of packages and images."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Step
from core.machines.state import DesiredState, File
from core.model.phases import Phase
from core.providers.machine_context import MachineContext, Node

APT_PROXY = "/etc/apt/apt.conf.d/90gondolier-proxy"


def proxy_variables(proxy: str | None, exceptions: Sequence[str]) -> dict[str, str]:
    """The environment of a program that is written in Go (golang.org/x/net/http/httpproxy)."""
    return {"HTTP_PROXY": proxy, "HTTPS_PROXY": proxy, "NO_PROXY": ",".join(exceptions)} if proxy else {}


def proxy_settings(proxy: str | None, exceptions: Sequence[str]) -> list[str]:
    """The lines of a unit whose daemon is written in Go."""
    return [f"Environment={name}={value}" for name, value in proxy_variables(proxy, exceptions).items()]


def apt_proxy(proxy: str, exceptions: Sequence[str]) -> File:
    """apt's configuration, in which only single hosts can be exceptions (apt-transport-http(1))."""
    hosts = [name for name in exceptions if not name.startswith(".") and not {"/", ":"} & set(name)]
    values = {"": proxy} | {f"::{host}": "DIRECT" for host in hosts}
    lines = (
        f'Acquire::{scheme}::Proxy{key} "{value}";\n' for scheme in ("http", "https") for key, value in values.items()
    )
    return File(APT_PROXY, "".join(lines).encode())


def proxy_steps(context: MachineContext, node: Node, proxy: str | None, exceptions: Sequence[str]) -> list[Step]:
    """The step that configures apt's proxy, if there is one."""
    if proxy is None:
        return []
    state = DesiredState(files=(apt_proxy(proxy, exceptions),))
    return [context.state_step(Phase.PROXY, f"HTTP proxy on {node.name}", node, lambda: state)]
