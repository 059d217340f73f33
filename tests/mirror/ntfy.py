"""ntfy from Debian 13, unpacked without being installed. Run as ``python -m tests.mirror.ntfy``."""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path

from tests.mirror import store
from tests.mirror.systems import sources


def ensure() -> Path:
    """The program, which is downloaded unless it is there."""
    folder = store.cache() / "peers/ntfy"
    if not folder.exists():
        with store.new_folder(folder) as fresh, tempfile.TemporaryDirectory() as scratch:
            subprocess.run(["dpkg-deb", "-x", _download(Path(scratch)), fresh], check=True)
    return folder / "usr/bin/ntfy"


def _download(scratch: Path) -> Path:
    """apt gets lists of its own, so that this computer's stay as they are."""
    (scratch / "lists/partial").mkdir(parents=True)
    (scratch / "sources.list").write_text(sources("trixie")[0] + "\n")
    settings = {"Dir::Etc::SourceList": scratch / "sources.list", "Dir::Etc::SourceParts": "/dev/null"}
    settings |= {"Dir::State::Lists": scratch / "lists", "Dir::Cache": scratch, "APT::Sandbox::User": "root"}
    apt = ["apt-get", "-qq", *(f"-o{name}={value}" for name, value in settings.items())]
    subprocess.run([*apt, "update"], check=True)
    subprocess.run([*apt, "download", "ntfy"], cwd=scratch, check=True)
    return next(scratch.glob("ntfy_*.deb"))


if __name__ == "__main__":
    print(ensure())
