"""The Debian archive that this host uses, from which the base image is built, too.

Source: apt-get(8) indextargets, which knows both forms of apt's source lists.
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from core.support.errors import Trouble
from core.support.programs import run

SUITE = "bookworm"
KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
_FORMAT = "$(REPO_URI) $(RELEASE) $(COMPONENT)"
_FETCHED = ("http", "https")
# Settings of apt without which the archive may be unreachable.
_SETTINGS = ("Acquire::http::", "Acquire::https::", "Acquire::Check-Valid-Until", "Acquire::Check-Date")


@dataclass(frozen=True, slots=True)
class AptSource:
    """One line of a source list: `deb uri release component…`."""

    uri: str
    release: str
    components: tuple[str, ...]

    def line(self) -> str:
        return f"deb {self.uri} {self.release} {' '.join(self.components)}"


@dataclass(frozen=True, slots=True)
class Archive:
    """A package archive: the suite's mirror, all its sources, and the apt settings needed to reach them."""

    mirror: str
    suite: str
    sources: tuple[AptSource, ...]
    settings: str
    proxy: str = ""


async def read() -> Archive:
    """Read this host's archive.

    Raises:
        Trouble: apt is missing, or has no source from which a base image can be built.
    """
    listed = await run("apt-get", "indextargets", "--format", _FORMAT, "Created-By: Packages")
    dumped = await run("apt-config", "dump")
    return select_archive(parse_sources(listed.stdout), dumped.stdout)


def parse_sources(text: str) -> tuple[AptSource, ...]:
    """Parse lines of `uri release component` and group them by URI and release."""
    grouped: dict[tuple[str, str], list[str]] = {}
    for line in text.splitlines():
        words = line.split()
        if len(words) == 3 and urlsplit(words[0]).scheme in _FETCHED:
            grouped.setdefault((words[0], words[1]), []).append(words[2])
    return tuple(
        AptSource(uri, release, tuple(dict.fromkeys(components))) for (uri, release), components in grouped.items()
    )


def select_archive(listed: tuple[AptSource, ...], apt_settings: str) -> Archive:
    """Select the suite's sources from those of this host.

    Raises:
        Trouble: there are none, or the URL has a password, which would be visible in the process list.
    """
    main_sources = [source for source in listed if source.release == SUITE and "main" in source.components]
    if not main_sources:
        raise Trouble(
            f"apt on this host has no http or https source of Debian {SUITE}",
            where="provider nspawn",
            fix=f"add one and run `apt-get update`, or set `image` to a root archive or directory of Debian {SUITE}",
        )
    if "@" in urlsplit(main_sources[0].uri).netloc:
        raise Trouble(
            "the URL of the apt source contains a password",
            where="provider nspawn",
            fix="move it to /etc/apt/auth.conf.d, or set `image`",
        )
    related = tuple(source for source in listed if source.release.split("-")[0] == SUITE)
    settings = "".join(f"{line}\n" for line in apt_settings.splitlines() if line.startswith(_SETTINGS))
    return Archive(main_sources[0].uri, SUITE, related, settings, _proxy(apt_settings))


def _proxy(apt_settings: str) -> str:
    for line in apt_settings.splitlines():
        name, _, value = line.partition(" ")
        if name == "Acquire::http::Proxy":
            return value.strip('";')
    return ""
