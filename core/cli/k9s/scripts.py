"""Converts a k9s plug-in to a shell command that never executes an object's name as code.

k9s pastes names into the arguments (derailed/k9s, internal/view/env.go), and a Role may be called `$(reboot)`. Here
they are in the environment, from where a shell takes them as data.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from pathlib import PurePath

_NAMES = "KUBECONFIG|CONTEXT|CLUSTER|NAMESPACE|NAME|CONTAINER|RESOURCE_NAME|RESOURCE_GROUP|RESOURCE_VERSION"
"""The variables of k9s' plug-ins that commands get here, too."""

_VARIABLE = re.compile(rf"\$(?:\{{(?P<braced>{_NAMES})\}}|(?P<plain>{_NAMES})\b)")
_OBJECT_NAME = re.compile(r"\$\{?NAME\b")
_SHELLS = frozenset({"sh", "bash", "dash", "ash", "ksh", "zsh"})
_SCRIPT_OPTION = re.compile(r"-[a-z]*c[a-z]*")

_EVALUATES = re.compile(
    r"(?<![\w.$-])(eval|source|trap|let|watch|viddy|ssh|su|xargs|parallel|tmux|screen|fzf|script|osascript|awk|sed|perl"
    r"|ruby|python[\d.]*|powershell|pwsh|cmd|fish|(ba|da|a|k|z)?sh)(?![\w-])|\(\(|\s-(eq|ne|lt|le|gt|ge)\s"
)
"""What may read its text as code once more."""

_PLAIN_NAMES_ONLY = 'case "$NAME" in *[!A-Za-z0-9._:@-]*) echo "not run: the name could act as code"; exit 1;; esac; '

_SYNTAX = re.compile(
    r"(?P<document><<-?\s*(?P<quoted>['\"\\]?)(?P<end>\w+).*?\n\s*(?P=end)\b)"
    r"|\\.|'(?P<literal>[^']*)'|(?<![^\s;])\#[^\n]*|\$\(|[\"()]",
    re.DOTALL,
)
_IN_DOUBLE_QUOTES = re.compile(r"\\.|\$\(|\"", re.DOTALL)


def command_line(words: Sequence[str]) -> str:
    """The words as a line for the shell, in which only k9s' variables are replaced.

    Raises:
        ValueError: a variable is where no shell would expand it.
    """
    script = _script_index(words)
    parts = [shlex.quote(_expanding(word)) if at == script else _word(word) for at, word in enumerate(words)]
    return (_PLAIN_NAMES_ONLY if _may_evaluate_name(words, script) else "") + " ".join(parts)


def _script_index(words: Sequence[str]) -> int | None:
    """Where the script of `sh -c` is, None for other programs."""
    if PurePath(words[0]).name not in _SHELLS:
        return None
    option = next((at for at, word in enumerate(words) if _SCRIPT_OPTION.fullmatch(word)), len(words))
    return next((at for at in range(option + 1, len(words)) if not words[at].startswith("-")), None)


def _may_evaluate_name(words: Sequence[str], script: int | None) -> bool:
    """Whether the name may reach another interpreter, as with `watch`, `ssh` or a program that takes a script."""
    pasted = any(_OBJECT_NAME.search(word) and " " in word for at, word in enumerate(words) if at != script)
    text = " ".join(words if script is None else words[1:])
    return pasted or bool(_OBJECT_NAME.search(text) and _EVALUATES.search(text))


def _word(word: str) -> str:
    parts, end = [], 0
    for variable in _VARIABLE.finditer(word):
        parts += [shlex.quote(word[end : variable.start()])] if variable.start() > end else []
        parts.append(_reference(variable))
        end = variable.end()
    return "".join([*parts, *([shlex.quote(word[end:])] if end < len(word) or not parts else [])])


def _reference(variable: re.Match[str]) -> str:
    return f'"${variable["braced"] or variable["plain"]}"'


def _expanding(script: str) -> str:
    """The script with k9s' variables taken out of single quotes, where k9s replaces them and a shell does not."""
    parts, end, nesting = [], 0, [""]
    while token := (_IN_DOUBLE_QUOTES if nesting[-1] == '"' else _SYNTAX).search(script, end):
        text, groups = token[0], token.groupdict()
        if groups.get("quoted") and _VARIABLE.search(text):
            raise ValueError("it uses a variable in a quoted here-document")
        if groups.get("literal"):
            text = _VARIABLE.sub(lambda variable: f"'{_reference(variable)}'", text)
        elif (nesting[-1], text) in (('"', '"'), ("$(", ")"), ("(", ")")):
            nesting.pop()
        elif text in ('"', "$(", "("):
            nesting.append(text)
        parts += [script[end : token.start()], text]
        end = token.end()
    return "".join([*parts, script[end:]])
