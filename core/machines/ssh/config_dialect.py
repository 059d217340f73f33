"""Makes asyncssh read ~/.ssh/config as ssh does (ssh_config(5)), where the two differ in common files."""

from __future__ import annotations

import glob
import io
import re
import shlex
from pathlib import Path

from asyncssh import config, connection

_LINE = re.compile(r"""\s*(\w+)[\s=]+((?:\\.|"[^"]*"|'[^']*'|(?<=\S)#|[^#])*)""")
"""A keyword and its arguments, up to a word that begins with `#`."""

_DURATIONS = ("connecttimeout", "serveraliveinterval")


def adapt_parser() -> None:
    """Patch our parser of ~/.ssh/config into asyncssh.

    asyncssh has no option for another parser, and reads the file again for each jump host.
    """
    vars(config)["open"] = _open
    vars(connection)["SSHClientConfig"] = _ClientConfig


def _open(path: Path) -> io.StringIO:
    """Open a configuration file without its comments, which may be in any encoding. Line numbers are preserved."""
    lines = path.read_text(encoding="utf-8-sig", errors="surrogateescape").split("\n")
    return io.StringIO("\n".join(map(_normalized, lines)))


def _normalized(line: str) -> str:
    if (match := _LINE.match(line)) is None:
        return line
    keyword, arguments = match[1], match[2].strip()
    if keyword.lower() == "include":
        arguments = shlex.join(file for pattern in shlex.split(arguments) for file in _in_order(pattern))
    # asyncssh knows no units, as in `1m`; our connections have time limits of their own.
    return "" if keyword.lower() in _DURATIONS and not arguments.isdigit() else f"{keyword} {arguments}"


def _in_order(pattern: str) -> list[str]:
    """The files that match an `Include` pattern, sorted by name.

    The first value of an option wins, and asyncssh would read the files in the directory's order.
    """
    files = Path("/").glob(str(Path("~/.ssh", Path(pattern).expanduser()).expanduser().relative_to("/")))
    return [glob.escape(file) for file in sorted(map(str, files))] or [pattern]


class _ClientConfig(config.SSHClientConfig):
    def get(self, option: str, default: object = None) -> object:
        """An option's value, without the key files that cannot be loaded.

        If none can be loaded, all are kept, so that the login's error names the first.
        """
        value = super().get(option, default)
        if option == "IdentityFile" and isinstance(value, list):
            return list(filter(self._is_loadable, value)) or value
        return value

    def _is_loadable(self, file: str) -> bool:
        return Path(file).expanduser().exists() and (bool(self.get("IdentitiesOnly")) or not file.endswith(".pub"))
