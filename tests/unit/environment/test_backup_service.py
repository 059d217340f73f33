"""What deployments put on machines for scheduled backups can be taken off again."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from core.environment.access.cleanup import _REMOVE_BACKUPS


def test_the_removal_takes_the_credentials_and_the_shadows_but_no_volume(tmp_path: Path) -> None:
    shadows = tmp_path / "var/lib/gondolier-backup/shadows"
    kept = ("disk/data/rows", "etc/gondolier/owner.json")
    for name in (*kept, "disk/.data.shadow/data/rows", "etc/gondolier/backup.json", f"{shadows}/local/data/rows"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    (shadows / "beside").symlink_to(tmp_path / "disk/.data.shadow")
    (shadows / "stray").symlink_to(tmp_path / "disk/data")
    script = re.sub(r"(?<=[ =])/(?=etc/|usr/|var/)", f"{tmp_path}/", _REMOVE_BACKUPS)
    for _ in range(2):
        subprocess.run(["sh", "-s"], input=script, text=True, check=True)
        assert {str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*") if path.is_file()} == {*kept}
