"""A user who only exists for the sshd of one test, in its own view of /etc, so that this computer is not changed."""

from __future__ import annotations

import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

NAME, UID, PASSWORD = "visitor", 4242, "Käse 'n' $wine"

_HOME = "/mnt"
_VIEW = """cd "$1"
for name in passwd shadow sudoers; do [ ! -e "/etc/$name" ] || mount --bind "$name" "/etc/$name"; done
[ ! -e /etc/pam.d/sudo ] || mount --bind pam /etc/pam.d/sudo
mount --bind home /mnt
shift
exec "$@"
"""


@dataclass(frozen=True)
class TemporaryUser:
    """A login user and their sudo permissions; none without `rights`.

    `greeting` is the content of all startup files of their shell.
    """

    shell: str = "bash"
    rights: str = "ALL = (ALL) NOPASSWD: ALL"
    greeting: str = ""

    @property
    def _rule(self) -> str:
        return f"{NAME} {self.rights}" if self.rights else ""

    def command(self, folder: Path) -> list[str]:
        """The beginning of a command line that starts an sshd with this user."""
        self._write(folder)
        return ["unshare", "--mount", "--propagation", "private", "sh", "-c", _VIEW, "sh", str(folder)]

    def _write(self, folder: Path) -> None:
        shell = shutil.which(self.shell) or self.shell
        digest = subprocess.run(
            ["openssl", "passwd", "-6", "-stdin"], input=PASSWORD.encode(), capture_output=True, check=True
        )
        entries = {
            "passwd": (f"{NAME}:x:{UID}:{UID}::{_HOME}:{shell}", 0o644),
            "shadow": (f"{NAME}:{digest.stdout.decode().strip()}:19000::::::", 0o600),
            "sudoers": (f"Defaults timestamp_timeout=0, lecture=never, use_pty\n{self._rule}", 0o440),
            # A wrong password is rejected without a delay.
            "pam": ("auth required pam_unix.so nodelay\naccount required pam_unix.so", 0o644),
        }
        for name, (line, mode) in entries.items():
            before = Path("/etc", name).read_text(encoding="utf-8") if name in ("passwd", "shadow") else ""
            (folder / name).write_text(f"{before}{line}\n", encoding="utf-8")
            (folder / name).chmod(mode)
        home = folder / "home"
        (home / ".config/fish").mkdir(parents=True, exist_ok=True)
        for name in (".bashrc", ".cshrc", ".zshenv", ".config/fish/config.fish"):
            (home / name).write_text(f"{self.greeting}\n", encoding="utf-8")
        shutil.copy(folder / "authorized_keys", home)
        home.chmod(0o755)
