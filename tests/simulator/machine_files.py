"""What a deployment leaves on machines, a line a file: recorded once, so that rearranged code is held to it.

    python tests/simulator/machine_files.py > tests/simulator/recordings/machine-files.txt

`gondolier` on PATH deploys; nothing of ours is imported, so that any commit can be asked.
"""

from __future__ import annotations

import hashlib
import os
import re
import sqlite3
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import msgspec

DOCUMENT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 2}, gateways: {count: 1}}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    applications: [{name: site, image: "nginx:1.29", ports: [{port: 80, scope: public}]}]
  - kind: DockerStandaloneHost
    name: box
    applications: [{name: cache, image: "redis:8", ports: [{port: 6379}]}]
"""

_CHANGING = re.compile(
    r"-----BEGIN ([A-Z ]+)-----.*?-----END \1-----"
    r"|\b[0-9a-f]{12,}\b"
    r"|\b127\.\d+\.\d+\b|\b192\.168\.0\.\d+"
    r"|[\w.-]+@[\w.-]+:/[^\"\s]+"
    r"|\b\d{4}-\d\d-\d\dT[\d:.]+Z"
    r"|\b(?:[0-9a-f]{4,}-){2,}[0-9a-f]+\b"
    r"|\b(?:[A-Za-z0-9+/]{40,}={0,2})"
    r"|\b\d{10}(?:\.\d+)?\b",
    re.DOTALL,
)
"""Keys, certificates, random names, the home, its networks and times: they differ in every deployment."""


_STATE = "/var/lib/gondolier-gateway/"
"""The status of a gateway contains its number of reloads."""


def deployed(home: Path, program: str = "gondolier") -> None:
    """Deploy the document on simulated machines, and stop the simulator."""
    (home / "lab.yaml").write_text(DOCUMENT, encoding="utf-8")
    environment = os.environ | {"GONDOLIER_HOME": str(home), "GONDOLIER_CONFIG": str(home / "config.toml")}
    try:
        for words in (["apply", "lab.yaml"], ["deploy", "lab"]):
            subprocess.run([program, *words], cwd=home, env=environment, check=True, capture_output=True)
    finally:
        subprocess.run([program, "simulator", "stop"], env=environment, check=False, capture_output=True)


def machine_files(home: Path) -> Iterator[str]:
    """The files of all machines: machine, mode, owner, path, and a checksum of the constant content."""
    (database,) = (path for path in home.rglob("*") if path.is_file() and _is_world(path))
    with sqlite3.connect(database) as rows:
        records = rows.execute(
            "SELECT room, key, value FROM items WHERE room LIKE 'files:%' ORDER BY room, key"
        ).fetchall()
    names = {section: _name(section, records) for section, _, _ in records}
    lines = []
    for section, path, value in records:
        if path.startswith(_STATE):
            continue
        kind, mode, owner, group, size, _, content, target, *_ = msgspec.msgpack.decode(value)
        masked = _CHANGING.sub("*", content.decode(errors="replace")) if content is not None else f"{size} bytes"
        content_sum = hashlib.sha256((target or masked).encode()).hexdigest()[:16] if kind != "d" else "-"
        lines.append(f"{names[section]} {kind} {mode:o} {owner}:{group} {_CHANGING.sub('*', path)} {content_sum}")
    yield from sorted(lines)


def _is_world(path: Path) -> bool:
    if path.read_bytes()[:15] != b"SQLite format 3":
        return False
    with sqlite3.connect(path) as rows:
        return rows.execute("SELECT 1 FROM sqlite_master WHERE name = 'items'").fetchone() is not None


def _name(section: str, records: list[tuple[str, str, bytes]]) -> str:
    for other_section, path, value in records:
        if other_section == section and path == "/etc/hostname":
            return str(msgspec.msgpack.decode(value)[6].decode().strip())
    return section.removeprefix("files:")


def main() -> None:
    """Deploy in a temporary home, and print the files."""
    with tempfile.TemporaryDirectory() as place:
        deployed(Path(place))
        print(*machine_files(Path(place)), sep="\n")


if __name__ == "__main__":
    main()
