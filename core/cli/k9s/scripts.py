"""Converts a k9s plug-in to a shell command that never executes an object's name as code.

k9s pastes names into the arguments (derailed/k9s, internal/view/env.go), and a Role may be called `$(reboot)`. Here
they are in the environment, from where a shell takes them as data.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePath

from core.cli.k9s.files import Unusable

_NAMES = frozenset(
    {"KUBECONFIG", "CONTEXT", "CLUSTER", "USER", "GROUPS", "NAMESPACE", "NAME", "FILTER"}
    | {"RESOURCE_NAME", "RESOURCE_GROUP", "RESOURCE_VERSION"}
)
"""The variables that k9s has in every table, and replaces in any case of their letters."""

_RENAMED = {"CLUSTER": "KUBE_CLUSTER", "USER": "KUBE_USER"}

_VARIABLE = re.compile(
    r"\$(?:\{(?P<not_braced>!?)(?P<braced>col-[\w%/: -]+|input_[\w -]+|\w+)\}"
    r"|(?P<not_plain>!?)(?P<plain>col(?:-[a-z]\w*)+|input_\w+(?:-\w+)*|\w+))",
    re.IGNORECASE | re.ASCII,
)
_FROM_CLUSTER = re.compile(r"NAME|FILTER|COL_\w+")
"""The variables with text that others can choose."""

_SHELLS = frozenset({"sh", "bash", "dash", "ash", "ksh", "zsh"})
_SCRIPT_OPTION = re.compile(r"-[a-z]*c[a-z]*")

_EVALUATES = re.compile(
    r"(?<![\w.$-])(eval|source|trap|let|watch|viddy|ssh|su|xargs|parallel|tmux|screen|fzf|script|osascript|awk|sed|perl"
    r"|ruby|python[\d.]*|powershell|pwsh|cmd|fish|(ba|da|a|k|z)?sh)(?![\w-])|\(\(|\s-(eq|ne|lt|le|gt|ge)\s"
)
"""What may read its text as code once more."""

_PLAIN_ONLY = 'case "{}" in *[!A-Za-z0-9._:@/-]*) echo "not run: the name could act as code"; exit 1;; esac; '
_NEGATION = 'export NOT_{0}="$([ "${0}" = true ] && echo false || echo true)"; '
_NO_NAMESPACE = '[ "$KIND" = nodes ] || : "${NAMESPACE:=-}"; '
"""Outside namespaces, except for nodes, k9s has "-", so that `-n $NAMESPACE` does not take the next word."""

_SYNTAX = re.compile(
    r"(?P<document><<-?\s*(?P<quoted>['\"\\]?)(?P<end>\w+).*?\n\s*(?P=end)\b)"
    r"|\\.|'(?P<literal>[^']*)'|(?<![^\s;])\#[^\n]*|\$\(|[\"()]",
    re.DOTALL,
)
_IN_DOUBLE_QUOTES = re.compile(r"\\.|\$\(|\"", re.DOTALL)


def variable_name(name: str) -> str:
    """A name of k9s as that of an environment variable: "col-last seen" is "COL_LAST_SEEN"."""
    return re.sub(r"[^A-Z0-9]", "_", name.upper())


@dataclass(slots=True)
class Variables:
    """Translates a plug-in's variables and notes the `used` ones; `own` are those that only this plug-in has.

    `columns` are the titles that are different here.
    """

    own: Collection[str] = ()
    columns: Mapping[str, str] = field(default_factory=dict)
    used: dict[str, None] = field(default_factory=dict)

    def replace(self, text: str, spell: Callable[[str, str], str], rest: Callable[[str], str] = str) -> str:
        """The text with each variable spelt from its name and as it was written, and `rest` applied between them."""
        parts, end = [], 0
        for match in _VARIABLE.finditer(text):
            name, after = self._find(match)
            if name:
                parts += [rest(text[end : match.start()]), spell(name, text[match.start() : after])]
                end = after
        return "".join([*parts, rest(text[end:])])

    def names_in(self, text: str) -> list[str]:
        """The variables in a text."""
        return [name for name, _ in map(self._find, _VARIABLE.finditer(text)) if name]

    def _find(self, match: re.Match[str]) -> tuple[str, int]:
        """A match's name here, "" if it is not a variable of k9s, and where it ends."""
        written, end = match["braced"] or match["plain"], match.end()
        if match["plain"] and written.upper().startswith("INPUT_") and variable_name(written) not in self.own:
            word = written.partition("-")[0]
            written, end = word, end - len(written) + len(word)
        name = self._name(written)
        negated = f"NOT_{name}" if name and (match["not_braced"] or match["not_plain"]) else ""
        self.used |= dict.fromkeys(filter(None, (name, negated)))
        return negated or name, end

    def _name(self, written: str) -> str:
        name = written.upper()
        if name == "GROUPS":
            raise Unusable("it uses $GROUPS, which commands do not get here")
        if name.startswith("COL-"):
            return variable_name(f"COL-{self.columns.get(name[4:], name[4:])}")
        is_known = name in _NAMES or variable_name(name) in self.own or written == "CONTAINER"
        return _RENAMED.get(name, variable_name(name)) if is_known else ""


def command_line(words: Sequence[str], variables: Variables | None = None, *, any_kind: bool = False) -> str:
    """The words as a line for the shell, in which only k9s' variables are replaced.

    Raises:
        Unusable: a variable does not exist here, or is where no shell would expand it.
    """
    variables, script = variables or Variables(), _script_index(words)
    parts = [
        shlex.quote(_expanding(word, variables)) if at == script else _word(word, variables)
        for at, word in enumerate(words)
    ]
    before = [_NEGATION.format(name[4:]) for name in variables.used if name.startswith("NOT_")]
    if any_kind and script is not None and "NAMESPACE" in variables.used:
        before.append(_NO_NAMESPACE)
    return _guard(words, script, variables) + "".join(before) + " ".join(parts)


def _script_index(words: Sequence[str]) -> int | None:
    """Where the script of `sh -c` is, None for other programs."""
    if PurePath(words[0]).name not in _SHELLS:
        return None
    option = next((at for at, word in enumerate(words) if _SCRIPT_OPTION.fullmatch(word)), len(words))
    return next((at for at in range(option + 1, len(words)) if not words[at].startswith("-")), None)


def _guard(words: Sequence[str], script: int | None, variables: Variables) -> str:
    """A check of text from the cluster that may reach another interpreter, as with `watch`, `ssh` or a script."""
    evaluates = _EVALUATES.search(" ".join(words if script is None else words[1:]))
    exposed = [word for at, word in enumerate(words) if evaluates or (at != script and " " in word)]
    names = dict.fromkeys(
        name for word in exposed for name in variables.names_in(word) if _FROM_CLUSTER.fullmatch(name)
    )
    return _PLAIN_ONLY.format("".join(f"${name}" for name in names)) if names else ""


def _word(word: str, variables: Variables) -> str:
    return variables.replace(word, lambda name, _: f'"${name}"', lambda text: text and shlex.quote(text)) or "''"


def _expanding(script: str, variables: Variables) -> str:
    """The script with k9s' variables as the shell's, also in single quotes, where only k9s replaces them."""
    parts, end, nesting = [], 0, [""]
    while token := (_IN_DOUBLE_QUOTES if nesting[-1] == '"' else _SYNTAX).search(script, end):
        spell = _in_text if nesting[-1] == '"' else _unquoted
        parts += [variables.replace(script[end : token.start()], spell), _token(token, variables)]
        if (nesting[-1], token[0]) in (('"', '"'), ("$(", ")"), ("(", ")")):
            nesting.pop()
        elif token[0] in ('"', "$(", "("):
            nesting.append(token[0])
        end = token.end()
    return "".join([*parts, variables.replace(script[end:], _unquoted)])


def _token(token: re.Match[str], variables: Variables) -> str:
    groups = token.groupdict()
    if groups.get("quoted") and variables.names_in(token[0]):
        raise Unusable("it uses a variable in a quoted here-document")
    if groups.get("literal"):
        return variables.replace(token[0], lambda name, _: f"'\"${name}\"'")
    return variables.replace(token[0], _in_text) if groups.get("document") else token[0]


def _in_text(name: str, written: str) -> str:
    return written if written == f"${name}" else f"${{{name}}}"


def _unquoted(name: str, written: str) -> str:
    """k9s puts an input with spaces in quotes (internal/ui/dialog/plugin_inputs.go); an empty one is no word."""
    return f'${{{name}:+"${name}"}}' if name.startswith("INPUT_") else _in_text(name, written)
