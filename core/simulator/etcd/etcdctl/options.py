"""etcdctl's command line: flags and positional arguments."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

_VALUED = frozenset(
    (
        "endpoints",
        "cacert",
        "cert",
        "key",
        "dial-timeout",
        "command-timeout",
        "write-out",
        "peer-urls",
        "limit",
        "min-create-rev",
    )
)
_SWITCHES = frozenset(
    ("learner", "prefix", "from-key", "keys-only", "print-value-only", "no-password", "cluster", "physical")
)
_SHORT = {"w": "write-out"}


class UsageError(Exception):
    """An invalid command line; the text is etcdctl's error message, `status` its exit status."""

    def __init__(self, text: str, status: int = 1) -> None:
        super().__init__(text)
        self.status = status


@dataclass(frozen=True, slots=True)
class EtcdctlOptions:
    """A parsed command line: `words` are the command and its arguments, `flags` maps flags to values."""

    words: tuple[str, ...]
    flags: dict[str, str]

    @classmethod
    def parse(cls, arguments: Sequence[str]) -> EtcdctlOptions:
        """Parse the arguments of `etcdctl`; the last value of a repeated flag counts. Raises `UsageError`."""
        words: list[str] = []
        flags: dict[str, str] = {}
        remaining = list(arguments)
        while remaining:
            word = remaining.pop(0)
            if word == "--":
                return cls((*words, *remaining), flags)
            if word.startswith("-") and word != "-":
                name, value = _flag(word, remaining)
                flags[name] = value
            else:
                words.append(word)
        return cls(tuple(words), flags)

    def is_set(self, name: str) -> bool:
        """Whether a switch is set."""
        return self.flags.get(name, "false") == "true"

    @property
    def format(self) -> str:
        """The output format: "simple", "json" or "fields"."""
        return self.flags.get("write-out", "simple")

    @property
    def endpoints(self) -> list[str]:
        """The endpoints to connect to."""
        return self.flags.get("endpoints", "127.0.0.1:2379").split(",")

    @property
    def timeout(self) -> float:
        """The command timeout in seconds."""
        return float(self.flags.get("command-timeout", "5s").removesuffix("s"))


def _flag(word: str, remaining: list[str]) -> tuple[str, str]:
    name, equals, value = word.lstrip("-").partition("=")
    name = _SHORT.get(name, name)
    if name in _SWITCHES:
        return name, value if equals else "true"
    if name not in _VALUED:
        raise UsageError(f"unknown flag: {word}")
    if equals:
        return name, value
    if not remaining:
        raise UsageError(f"flag needs an argument: {word}")
    return name, remaining.pop(0)
