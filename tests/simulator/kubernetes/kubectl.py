"""Runs an unmodified kubectl: from the environment variable, the search path, or Debian's package in the test cache."""

from __future__ import annotations

import asyncio
import os
import shutil
from asyncio.subprocess import PIPE, Process
from dataclasses import dataclass
from pathlib import Path

from tests.mirror.store import cache

_IN_CACHE = ("debian-kubectl/usr/bin/kubectl", "bin/kubernetes/*/kubectl")
NOT_FOUND = (
    "no kubectl: set GONDOLIER_TEST_KUBECTL, put one in the path, "
    "or have Debian's unpacked by `python3 -m tests.mirror.kubectl`"
)


def programs() -> list[Path]:
    """All available kubectls, one per version."""
    if named := os.environ.get("GONDOLIER_TEST_KUBECTL"):
        return [Path(named)]
    cached = [path for pattern in _IN_CACHE for path in sorted(cache().glob(pattern))]
    in_path = shutil.which("kubectl")
    return cached or ([Path(in_path)] if in_path else [])


@dataclass(frozen=True)
class Kubectl:
    """A kubectl with a kubeconfig; `cache` is its discovery cache."""

    program: Path
    kubeconfig: Path
    cache: Path

    async def start(self, *arguments: str, **environment: str) -> Process:
        """Start a command; stdout and stderr are combined."""
        words = ["--kubeconfig", str(self.kubeconfig), "--cache-dir", str(self.cache), *arguments]
        variables = os.environ | {"HOME": str(self.cache)} | environment
        return await asyncio.create_subprocess_exec(
            self.program, *words, stdin=PIPE, stdout=PIPE, stderr=asyncio.subprocess.STDOUT, env=variables
        )

    async def run(self, *arguments: str, stdin: str = "", code: int = 0, **environment: str) -> str:
        """Run a command and return its output; its exit status must be `code`."""
        process = await self.start(*arguments, **environment)
        try:
            output = (await process.communicate(stdin.encode()))[0].decode()
        except asyncio.CancelledError:
            process.kill()
            raise
        assert process.returncode == code, f"kubectl {' '.join(arguments)}: {process.returncode}\n{output}"
        return output
