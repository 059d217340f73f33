"""A desired state for simulated machines, and a report that discards its lines."""

from __future__ import annotations

from core.engine.step import Level
from core.machines.state import DesiredState, Directory, File, Unit
from tests.simulator import app

UNIT_FILE = "/etc/systemd/system/app.service"


def quiet(text: str, level: Level = "info") -> None:
    """Discard a reported line."""


def wish(text: str = "", conf: bytes = b"one", **unit: str) -> DesiredState:
    """The desired state: a daemon with a configuration file."""
    return DesiredState(
        packages=("socat", "kmod"),
        modules=("br_netfilter",),
        sysctls={"net.bridge.bridge-nf-call-iptables": "1", "net.ipv4.ip_forward": "1"},
        directories=(Directory("/etc/app", 0o700),),
        files=(
            File("/etc/app/conf", conf),
            File("/opt/app/app", (text or "runs").encode(), 0o755),
            File(UNIT_FILE, app.unit_text("app", Type="notify", **unit).encode()),
        ),
        units=(Unit("app.service", reads=("/etc/app/conf", UNIT_FILE)),),
    )
