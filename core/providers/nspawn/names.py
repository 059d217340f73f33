"""Names of an environment's resources on this host, derived so that they are found again without a record.

Interface names have at most 15 characters and iptables chains 28, hence the digests. They include the home directory,
so that environments of the same name in two homes do not collide.
"""

from __future__ import annotations

import hashlib
import re
from dataclasses import dataclass
from pathlib import Path

from core.support.errors import Refusal

_NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, slots=True)
class Names:
    """The names of one environment's resources."""

    home: Path
    environment: str

    @property
    def mark(self) -> str:
        """Six hexadecimal digits that identify the environment."""
        return self._digest("", 6)

    @property
    def comment(self) -> str:
        """The comment that marks rules and interfaces as the environment's."""
        return f"gondolier:{self.environment}"

    @property
    def bridge(self) -> str:
        return f"gnd-{self.mark}"

    @property
    def chain(self) -> str:
        """The iptables chain, which has the same name in every table."""
        return f"GONDOLIER-{self.mark}"

    @property
    def cgroup(self) -> str:
        """The parent of the machines' cgroups, relative to the root of a hierarchy."""
        return f"gondolier/{self.environment}-{self.mark}"

    def veth(self, machine: str) -> str:
        """The host's end of the machine's link to the bridge."""
        return f"gnv-{self._digest(machine, 10)}"

    def machine_id(self, machine: str) -> str:
        """The machine's name for systemd-nspawn, at most 64 characters."""
        return f"gnd-{self.mark}-{machine}"[:64].rstrip("-")

    def hardware_address(self, address: str) -> str:
        """A locally administered MAC address derived from the IP address, so that neighbour tables never go stale."""
        digits = self._digest(address, 10)
        return ":".join(["02", *(digits[at : at + 2] for at in range(0, 10, 2))])

    def _digest(self, machine: str, length: int) -> str:
        text = f"{self.home.resolve()}\n{self.environment}\n{machine}"
        return hashlib.sha256(text.encode()).hexdigest()[:length]


def check_hostname(name: str, subject: str) -> str:
    """Return the name if it can be used as host name and as directory.

    Raises:
        Refusal: it has characters other than a-z, 0-9 and "-", or is too long.
    """
    if not _NAME.fullmatch(name):
        raise Refusal(
            f"{subject} {name!r} is not a valid host name",
            where="provider nspawn",
            fix='use a-z, 0-9 and "-", starting and ending with a letter or digit, 63 characters at most',
        )
    return name
