"""A network namespace that reaches a bridge only over a slow line, without the kernel's netem.

Run as a module, it is the line itself: it carries frames between two tap devices, late and at a limited rate.
"""

from __future__ import annotations

import fcntl
import json
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

NAMESPACE, _NEAR, _FAR = "slow-line", "slowline0", "slowline1"
ENTER = ("nsenter", f"--net=/run/netns/{NAMESPACE}")

_TUNSETIFF, _TAP_WITHOUT_HEADER = 0x400454CA, 0x0002 | 0x1000
"""From linux/if_tun.h: IFF_TAP and IFF_NO_PI."""

_QUEUE = 0.1
"""Seconds of frames that wait for the line; it drops further ones, as a router does."""


@contextmanager
def slow_line(bridge: str, address: str, mbits: float, round_trip: float) -> Iterator[None]:
    """The namespace, with this address and prefix length on the bridge's network."""
    _ip("netns", "add", NAMESPACE)
    words = ["nice", "-n", "-15", sys.executable, "-m", __name__, str(mbits), str(round_trip)]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as line:
        try:
            assert line.stdout is not None
            line.stdout.readline()
            _ip("link", "set", _FAR, "master", bridge, "up")
            _ip("link", "set", _NEAR, "netns", NAMESPACE)
            _ip("-n", NAMESPACE, "address", "add", address, "dev", _NEAR)
            for link in (_NEAR, "lo"):
                _ip("-n", NAMESPACE, "link", "set", link, "up")
            yield
        finally:
            line.kill()
            _ip("netns", "delete", NAMESPACE)


def bridge_of(network: str) -> str:
    """The bridge of the machines in a network."""
    routes = subprocess.run(["ip", "-j", "route", "show", network], capture_output=True, check=True)
    return str(json.loads(routes.stdout)[0]["dev"])


def carried_bytes() -> tuple[int, int]:
    """The bytes of all frames that have crossed the line: to the machines, and back."""
    there, back = (int(Path(f"/sys/class/net/{_FAR}/statistics/{way}_bytes").read_text()) for way in ("rx", "tx"))
    return there, back


def _ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)


@dataclass
class _Direction:
    """The frames on their way to one device, each with its time of arrival."""

    target: int
    bytes_per_second: float
    delay: float
    busy_until: float = 0.0
    frames: deque[tuple[float, bytes]] = field(default_factory=deque)

    def take(self, frame: bytes, now: float) -> None:
        if self.busy_until - now < _QUEUE:
            self.busy_until = max(self.busy_until, now) + len(frame) / self.bytes_per_second
            self.frames.append((self.busy_until + self.delay, frame))

    def deliver(self, now: float) -> float:
        """Deliver what is due; returns the seconds until the next frame is."""
        while self.frames and self.frames[0][0] <= now:
            try:
                os.write(self.target, self.frames.popleft()[1])
            except OSError:
                # The device is not up yet.
                continue
        return self.frames[0][0] - now if self.frames else 1.0


def _tap(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH22x", name.encode(), _TAP_WITHOUT_HEADER))
    return device


def _carry(mbits: float, round_trip: float) -> None:
    near, far = _tap(_NEAR), _tap(_FAR)
    ways = {
        source: _Direction(target, mbits * 1e6 / 8, round_trip / 2) for source, target in ((near, far), (far, near))
    }
    print("ready", flush=True)
    while True:
        pause = min(way.deliver(time.monotonic()) for way in ways.values())
        for source in select.select(list(ways), [], [], max(pause, 0.001))[0]:
            ways[source].take(os.read(source, 65536), time.monotonic())


if __name__ == "__main__":
    _carry(float(sys.argv[1]), float(sys.argv[2]))
