"""The simulator's daemon, with logs of `LINES` lines: `python -m tests.benchmarks.chatty_simulator`."""

from __future__ import annotations

from collections.abc import AsyncIterator

from core.simulator.__main__ import main
from core.simulator.kubernetes.kubelet.hooks import KubeletHooks
from tests.benchmarks.kube_load import TEXT, now_nanos

LINES, _CHUNK = 500_000, 200


async def logs(*_: object) -> AsyncIterator[bytes]:
    for _chunk in range(LINES // _CHUNK):
        yield f"{now_nanos()} {TEXT}\n".encode() * _CHUNK


if __name__ == "__main__":
    KubeletHooks.logs = logs
    main()
