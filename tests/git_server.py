"""A Git repository, and a server for its "smart" HTTP protocol (git-scm.com/docs/http-protocol), for reading only."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from tests.mirror import registry

_SERVICE = "git-upload-pack"


@dataclass(frozen=True)
class Repository:
    """A working tree whose branch `main` is served at `url`."""

    folder: Path
    url: str

    def commit(self, files: Mapping[str, str | None]) -> str:
        """Write these files, remove those without a text, and return the new commit."""
        for name, text in files.items():
            (file := self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            file.unlink() if text is None else file.write_text(text)
        self.git("add", "--all")
        self.git("-c", "user.name=tests", "-c", "user.email=tests@example.org", "commit", "--allow-empty", "-m", "next")
        return self.git("rev-parse", "HEAD")

    def git(self, *words: str) -> str:
        return subprocess.check_output(["git", "-C", self.folder, *words], text=True).strip()


@contextmanager
def serving(folder: Path, address: str, netns: str | None = None) -> Iterator[Repository]:
    """A new repository in a new folder, served at `IP:port`."""
    folder.mkdir()
    (repository := Repository(folder, f"http://{address}/site.git")).git("init", "--initial-branch=main")
    command, log = [sys.executable, "-m", __name__, str(folder), address], folder.with_suffix(".log")
    with log.open("wb") as output, subprocess.Popen([*registry.inside(netns), *command], stderr=output) as process:
        try:
            registry.wait_until_up(process, address, netns, log)
            yield repository
        finally:
            registry.stop(process)


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        line = f"# service={_SERVICE}\n"
        self._answer("advertisement", f"{len(line) + 4:04x}{line}0000".encode() + _upload(b"", "--advertise-refs"))

    def do_POST(self) -> None:
        self._answer("result", _upload(self.rfile.read(int(self.headers["Content-Length"]))))

    def _answer(self, kind: str, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Type", f"application/x-{_SERVICE}-{kind}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def _upload(request: bytes, *options: str) -> bytes:
    return subprocess.check_output(["git", "upload-pack", "--stateless-rpc", *options, sys.argv[1]], input=request)


if __name__ == "__main__":
    host, _, port = sys.argv[2].rpartition(":")
    ThreadingHTTPServer((host, int(port)), _Handler).serve_forever()
