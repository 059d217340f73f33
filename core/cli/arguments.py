"""The arguments that commands share, and the names that a shell offers for them."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import click

from core.agent.common.periods import parse_period
from core.opening import open_index
from core.support.errors import Trouble
from core.support.spelling import did_you_mean

if TYPE_CHECKING:
    from core.api.home.index import IndexApi

CLUSTER, HOST, POD = "KubernetesCluster", "DockerStandaloneHost", "KubernetesPod"

_PLAIN_WORD = re.compile(r"[\w@%+=:./-]+")
"""What a shell takes as it is; a kubeconfig may name a context `$(reboot)`."""

Completer = Callable[[click.Context, click.Parameter, str], list[str]]
Lookup = Callable[["IndexApi", str, str], Iterable[object]]
"""Finds names, given the environment that the command names and the beginning of the word."""


class Choice(click.Choice[str]):
    """A choice that answers a misspelt word with the similar one."""

    def get_invalid_choice_message(self, value: Any, ctx: click.Context | None) -> str:
        question = did_you_mean(str(value), self.choices)
        return f"{value!r} is unknown – {question}" if question else super().get_invalid_choice_message(value, ctx)


class UserPath(click.Path):
    """A path that may begin with `~`, which no shell expands in `--option=~/file`."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return super().convert(os.path.expanduser(value), param, ctx)  # noqa: PTH111


class _Architecture(Choice):
    """A processor architecture by Debian's name or by the kernel's."""

    def __init__(self, *, amd64: str, arm64: str) -> None:
        self._spellings = {"amd64": amd64, "arm64": arm64, "x86_64": amd64, "aarch64": arm64}
        super().__init__(list(self._spellings))

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return self._spellings[super().convert(value, param, ctx)]


def architecture_option(*, amd64: str = "amd64", arm64: str = "arm64") -> Callable[[Any], Any]:
    """The option `--arch`, whose value reaches the command in the spelling given here."""
    names = _Architecture(amd64=amd64, arm64=arm64)
    return click.option(
        "--arch", type=names, default="amd64", show_default=True, help="The architecture of the machines."
    )


def period(_context: click.Context, _option: click.Parameter, text: str | None) -> float | None:
    """The seconds of an option such as `--since 1h30m`."""
    seconds = None if text is None else parse_period(text)
    if text is not None and seconds is None:
        raise click.BadParameter(f"{text!r}: write 90s, 10m, 1h30m or 7d")
    return seconds


def completing(lookup: Lookup) -> Completer:
    """Offer the names that begin as the word does."""

    def complete(context: click.Context, _parameter: click.Parameter, word: str) -> list[str]:
        # While an option lacks its value, click leaves the arguments before it unparsed.
        environment = context.params.get("environment") or "".join(context.args[:1])
        try:
            with open_index() as index:
                names = [str(name) for name in lookup(index, environment, word)]
        except (Trouble, OSError):
            # A message would land in the line that is being typed; the command itself says what is wrong.
            return []
        return [name for name in names if name.startswith(word) and _PLAIN_WORD.fullmatch(name)]

    return complete


@dataclass(frozen=True, slots=True)
class Targets:
    """Finds the words of the form ENVIRONMENT/COMPONENT/PART, one level at a time.

    A component has one of the `kinds`. `alone` allows an environment without one, `parts` the applications and machines
    of a component, `contexts` @CONTEXT in place of a cluster. With `unfinished`, more must follow the cluster.
    """

    kinds: tuple[str, ...]
    alone: bool = False
    parts: bool = False
    contexts: bool = False
    unfinished: bool = False

    def __call__(self, index: IndexApi, _environment: str, word: str) -> list[str]:
        ending = "/" if self.unfinished else ""
        if word.startswith("@"):
            return [f"@{name}{ending}" for name in index.contexts()] if self.contexts else []
        match word.split("/"):
            case [_]:
                return [name if self.alone else f"{name}/" for name in index.environments()]
            case [environment, _]:
                components = (part for part in index.components(environment) if part.kind in ("", *self.kinds))
                return [f"{environment}/{part.name}{ending}" for part in components]
            case [environment, component, _] if self.parts:
                return [f"{environment}/{component}/{name}" for name in _parts(index, environment, component)]
        return []


def _parts(index: IndexApi, environment: str, component: str) -> Iterable[str]:
    for part in index.components(environment):
        if part.name == component:
            yield from index.machines(environment, component) if part.kind == CLUSTER else part.applications


complete_environment = completing(lambda index, *_: index.environments())
complete_context = completing(Targets((), contexts=True))
complete_machine = completing(lambda index, environment, _: index.machines(environment))

environment_argument = click.argument("environment", shell_complete=complete_environment)


def target_argument(metavar: str, targets: Targets, name: str = "target", **settings: Any) -> Callable[[Any], Any]:
    """An argument that names a component, or something in it."""
    return click.argument(name, metavar=metavar, shell_complete=completing(targets), **settings)


def name_and_value(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals:
        raise click.UsageError(f"{text!r}: expected NAME=VALUE")
    return name, value
