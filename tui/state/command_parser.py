"""Parses and completes the console's commands: `:pods kube-system /coredns`, `:ctx lab/alpha`, `:env lab`.

A kind may be followed by namespaces ("a,b", "all"), labels ("app=web,tier!=db"), field selectors
("--field-selector=spec.nodeName=kube-2"), clusters ("@lab/alpha", "@all") and a filter, which extends to the end of the
line ("/coredns"). `:logs` also takes a part of the pods' names ("pod/coredns", or with the namespace
"kube-system/coredns").
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path
from typing import TypeVar

from core.agent.common.periods import parse_period
from core.api.objects import ClusterRef
from core.support.lazy_dataclasses import dataclass

Named = TypeVar("Named")

SERVER_COMMANDS = {
    "tasks": "show the server's tasks; follow or cancel one",
    "plans": "show the server's plans; approve or deploy one",
    "tokens": "show the server's tokens; create or revoke one",
}

LIFECYCLE_COMMANDS = {
    "backups": "show backups and snapshots; verify or restore one",
    "backup": "make a backup",
    "restore": "restore an environment from a file",
    "trash": "show the trash; restore an entry or empty it",
    **SERVER_COMMANDS,
}
"""The commands for backups, the trash and a server's records.

Clusters may have kinds with the same names, as with Velero or Tekton; with any argument, the word means the kind.
"""

COMMANDS: dict[str, str] = {
    "ctx": "select a cluster",
    "env": "select an environment",
    "ns": "select namespaces",
    "-": "return to the table before this one",
    "aliases": "list all kinds, aliases and commands",
    "notify": "notify of changes to the marked objects, or stop",
    "read-only": "turn read-only on or off",
    "new": "create an environment on machines or in a cloud (init)",
    "import": "import an environment from a document or an export",
    "catalogue": "add applications",
    "find": "find objects of all kinds by name, label, image or address",
    "compare": "compare a namespace with the same one in another cluster",
    "can-i": "show what you may do in a namespace",
    "logs": "show logs of the selection, or of pods by name or label",
    "releases": "show Helm releases",
    "workloads": "show Deployments, StatefulSets, DaemonSets, CronJobs and Jobs together",
    "containers": "show containers with their probes, usage and limits",
    "users": "show the users that have roles, and what they may do",
    "groups": "show the groups that have roles, and what they may do",
    "undo": "undo the last change of an object",
    "apply": "apply a file or folder of manifests, after showing the differences",
    "create": "create objects in the editor, from a template of a kind",
    "sanitize": "delete the finished pods of the table",
    "tree": "show workloads down to their containers, with what they use",
    "changes": "show what changed in the last 10 minutes, or in `1h`",
    "runs": "show runs in all environments",
    "pulse": "show the health of all environments",
    "journal": "show the journal",
    **LIFECYCLE_COMMANDS,
    "forwards": "show port-forwards, or start one that is kept",
    "operations": "show operations",
    "bookmarks": "show bookmarked views and workspaces",
    "workspace": "open the views of a workspace",
    "theme": "choose a theme",
    "help": "show help",
    "retry": "reconnect to lost environments now",
    "quit": "quit the console",
}
"""Commands other than kinds of objects, with their descriptions."""

ALIASES = {
    "q": "quit",
    "q!": "quit",
    "qa": "quit",
    "?": "help",
    "init": "new",
    "dir": "apply",
    "alias": "aliases",
    "pulses": "pulse",
    "pu": "pulse",
    "context": "ctx",
    "contexts": "ctx",
    "cluster": "ctx",
    "j": "journal",
    "b": "bookmarks",
    "log": "logs",
    "helm": "releases",
    "xray": "tree",
    "wk": "workloads",
    "forward": "forwards",
    "pf": "forwards",
    "portforward": "forwards",
    "portforwards": "forwards",
    "ws": "workspace",
}
"""Other names of commands, among them those of k9s."""

SCOPED_COMMANDS = (
    "logs",
    "releases",
    "changes",
    "find",
    "compare",
    "tree",
    "workloads",
    "containers",
    "users",
    "groups",
)
"""Commands that take the same arguments as a kind: namespaces, labels, clusters and a filter."""


@dataclass(frozen=True, slots=True)
class Command:
    """A parsed command; `clusters` is None for the current ones."""

    verb: str
    words: tuple[str, ...] = ()
    namespaces: tuple[str, ...] | None = None
    labels: str = ""
    fields: str = ""
    clusters: tuple[ClusterRef, ...] | None = None
    filter: str = ""
    pod: str = ""
    owner: str = ""

    @property
    def is_verb(self) -> bool:
        """Whether the command is a verb, not a kind of object."""
        return self == Command(self.verb) if self.verb in LIFECYCLE_COMMANDS else self.verb in COMMANDS


class CommandError(ValueError):
    """The command is not valid; the message says why."""


_FLAGS = ("-l", "-n")
"""kubectl's flags for labels and namespaces, which are optional here."""

FIELDS = "--field-selector="
"""kubectl's flag for field selectors."""

OWNER = "--owner="
"""The option that, followed by a uid, selects the objects that this object owns."""

_WORD = re.compile(r"(?:\s(?:not)?in\s?\([^()]*\)|\S)+")
"""A word; a selector such as "track in (a,b)" is one."""

_ALL_NAMESPACES = ("all", "-A", "--all-namespaces")

_WITH_PATH = ("import", "apply")

_PODS = ("pod", "pods", "po")
"""kubectl's words for pods, as in "pod/coredns"."""


_MAX_SUGGESTIONS = 3
"""The number of names in a message about a wrong one."""

Groups = Mapping[str, Sequence[ClusterRef]]
_NONE: Groups = {}


def parse_command(
    text: str, existing_clusters: Sequence[ClusterRef], groups: Mapping[str, Sequence[ClusterRef]] = _NONE
) -> Command:
    """Parse a command; `groups` are the clusters that one word means, by default "all".

    Raises:
        CommandError: the command is empty, or has an unknown option or cluster.
    """
    typed = text.strip().removeprefix(":")
    words = typed.split()
    if not words:
        raise CommandError("enter a kind or a command, such as `:pods`")
    verb = ALIASES.get(words[0].lower(), words[0].lower())
    if verb in _WITH_PATH:
        return Command(verb, _path(typed[len(words[0]) :].strip()))
    if verb in COMMANDS and verb not in (*SCOPED_COMMANDS, *LIFECYCLE_COMMANDS):
        return Command(verb, tuple(words[1:]))
    clusters = _ClusterLookup(existing_clusters, {"all": existing_clusters, **groups})
    if verb == "find":
        # The text may look like a label or a path.
        return _with_scope(Command(verb, tuple(words[1:2])), words[2:], clusters)
    body, _, filter_text = f"{typed} ".partition(" /")
    command, scope = Command(verb, filter=filter_text.strip()), _WORD.findall(body)[1:]
    if verb == "tree" and scope and scope[0] not in _ALL_NAMESPACES and not _is_scope(scope[0]):
        # Its first word is the kind that it begins with.
        command, scope = replace(command, words=(scope[0],)), scope[1:]
    return _with_scope(command, scope, clusters)


def _is_scope(word: str) -> bool:
    """Whether a word can only be a cluster, an option or labels."""
    return word.startswith(("@", "-")) or "=" in word


def _path(text: str) -> tuple[str, ...]:
    """The path of a file, which may contain spaces or be quoted as in a shell."""
    try:
        quoted = shlex.split(text)
    except ValueError:
        quoted = []
    return tuple(quoted if len(quoted) == 1 else [text] if text else [])


def _with_scope(command: Command, words: Sequence[str], lookup: _ClusterLookup) -> Command:
    """Add the namespaces, labels, fields and clusters in these words to a command."""
    for flag, word in zip(("", *words), words, strict=False):
        if command.verb == "changes" and word not in _FLAGS and word not in _ALL_NAMESPACES:
            command = _with_place(command, word, lookup)
        elif word.startswith("@"):
            clusters, namespaces = lookup.find(word[1:])
            command = replace(command, clusters=_joined(command.clusters, clusters))
            command = _with_namespaces(command, namespaces) if namespaces else command
        elif word.startswith(FIELDS):
            command = replace(command, fields=word.removeprefix(FIELDS))
        elif word.startswith(OWNER):
            command = replace(command, owner=word.removeprefix(OWNER))
        elif "=" in word or flag == "-l":
            command = replace(command, labels=f"{command.labels},{word}" if command.labels else word)
        elif "/" in word and not word.startswith("-"):
            command = _with_pod(command, word)
        elif word in _ALL_NAMESPACES:
            command = replace(command, namespaces=())
        elif word not in _FLAGS:
            command = _with_namespaces(command, _namespaces(word))
    return command


def _with_namespaces(command: Command, names: tuple[str, ...]) -> Command:
    return replace(command, namespaces=_joined(command.namespaces, names))


def _joined(first: tuple[Named, ...] | None, second: tuple[Named, ...]) -> tuple[Named, ...]:
    """All of both, each once."""
    return tuple(dict.fromkeys((*(first or ()), *second)))


def _with_pod(command: Command, word: str) -> Command:
    """Add "pod/NAME" or "NAMESPACE/NAME" to a command."""
    where, _, name = word.partition("/")
    if command.verb != "logs":
        raise CommandError(f"{word} is not a namespace; to filter by name, use `:{command.verb} {where} /{name}`")
    return replace(command, pod=name, namespaces=command.namespaces if where in _PODS else _namespaces(where))


def _with_place(command: Command, word: str, lookup: _ClusterLookup) -> Command:
    """Add another cluster or namespace, or set the period, for a command that accepts several of them."""
    if word.startswith("@"):
        clusters, namespaces = lookup.find(word[1:])
        with_clusters = replace(command, clusters=tuple(dict.fromkeys((*(command.clusters or ()), *clusters))))
        return (
            replace(with_clusters, namespaces=(*(command.namespaces or ()), *namespaces))
            if namespaces
            else with_clusters
        )
    if parse_period(word):
        return replace(command, words=(word,))
    if "=" in word:
        raise CommandError(f"{word}: changes cannot be selected by label; filter them, for example with `/web`")
    return replace(command, namespaces=(*(command.namespaces or ()), *_namespaces(word)))


def _namespaces(word: str) -> tuple[str, ...]:
    if word.startswith("-"):
        raise CommandError(
            f"unknown option {word}; a kind takes namespaces, labels such as app=web, @CLUSTER and /FILTER"
        )
    return tuple(word.split(","))


@dataclass(frozen=True, slots=True)
class CompletionWords:
    """The words that completion can suggest."""

    kinds: Sequence[str] = ()
    namespaces: Sequence[str] = ()
    clusters: Sequence[str] = ()
    environments: Sequence[str] = ()
    themes: Sequence[str] = ()


def completion(text: str, candidates: CompletionWords) -> str | None:
    """Complete a text; returns None if nothing fits."""
    prefix, space, word = text.rpartition(" ")
    if not space:
        return _first_match(word, [*sorted(candidates.kinds, key=len), *COMMANDS])
    verb = prefix.split()[0].lower() if prefix.split() else ""
    if ALIASES.get(verb, verb) in _WITH_PATH:
        completed = _first_match(word, _paths_from(word))
    elif word.startswith("@") or ALIASES.get(verb, verb) == "ctx":
        mark = "@" if word.startswith("@") else ""
        before, comma, last = word.removeprefix(mark).rpartition(",")
        completed = _first_match(last, candidates.clusters)
        completed = None if completed is None else f"{mark}{before}{comma}{completed}"
    elif verb == "env":
        completed = _first_match(word, candidates.environments)
    elif verb == "create":
        completed = _first_match(word, sorted(candidates.kinds, key=len))
    elif verb == "theme":
        completed = _first_match(word, candidates.themes)
    else:
        before, comma, last = word.rpartition(",")
        completed = _first_match(last, [*candidates.namespaces, "all"])
        completed = None if completed is None else f"{before}{comma}{completed}"
    return None if completed is None else f"{prefix} {completed}"


@dataclass(frozen=True, slots=True)
class _ClusterLookup:
    """The clusters that a command can name, each by itself or several as a group."""

    clusters: Sequence[ClusterRef]
    groups: Mapping[str, Sequence[ClusterRef]]

    def find(self, names: str) -> tuple[tuple[ClusterRef, ...], tuple[str, ...]]:
        """The clusters in "all", "lab/alpha,prod" or "prod/payments", and the namespaces at the ends of places."""
        if names in self.groups:
            return tuple(self.groups[names]), ()
        clusters, namespaces = list[ClusterRef](), list[str]()
        for name in names.split(","):
            place, _, namespace = name.rpartition("/")
            if _matching(place, self.clusters) and not _matching(name, self.clusters):
                clusters += _matching(place, self.clusters)
                namespaces.append(namespace)
            else:
                clusters += find_clusters(name, self.clusters)
        return tuple(clusters), tuple(namespaces)


def find_clusters(name: str, clusters: Sequence[ClusterRef]) -> Sequence[ClusterRef]:
    """Find the clusters with this name: "lab/alpha", "alpha", the environment "lab" or the context "prod".

    Raises:
        CommandError: no cluster has this name.
    """
    matches = _matching(name, clusters)
    if not matches:
        raise CommandError(f"unknown cluster {name}; {_alternatives(name, [name_of(cluster) for cluster in clusters])}")
    return matches


def name_of(cluster: ClusterRef) -> str:
    """A cluster as one types it: "lab/alpha", or a context without its mark."""
    return cluster.context or str(cluster)


def _alternatives(name: str, names: Sequence[str]) -> str:
    """The names that resemble this one, otherwise a few of those that exist."""
    if close := get_close_matches(name, names, _MAX_SUGGESTIONS):
        return f"did you mean {' or '.join(f'`{candidate}`' for candidate in close)}?"
    remainder = f" and {len(names) - _MAX_SUGGESTIONS:,} more" if len(names) > _MAX_SUGGESTIONS else ""
    return f"existing clusters: {', '.join(names[:_MAX_SUGGESTIONS]) or 'none'}{remainder}"


def _matching(name: str, clusters: Sequence[ClusterRef]) -> Sequence[ClusterRef]:
    exact = [cluster for cluster in clusters if name and name in (str(cluster), cluster.cluster)]
    return exact or [cluster for cluster in clusters if name and name in (cluster.environment, cluster.context)]


def _paths_from(word: str) -> list[str]:
    """The paths in the folder that is typed."""
    folder = word[: word.rfind("/") + 1]
    try:
        return sorted(folder + path.name for path in Path(folder).expanduser().iterdir())
    except (OSError, RuntimeError, ValueError):
        # The command itself says what is wrong with a path.
        return []


def _first_match(word: str, choices: Iterable[str]) -> str | None:
    if not word:
        return None
    return next((choice for choice in choices if choice.lower().startswith(word.lower()) and choice != word), None)
