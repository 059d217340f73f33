"""The completion scripts for bash and zsh, on click's protocol; fish uses click's own.

click's scripts put a space after `lab/`, and its script for bash misreads words with `@` or `:`, as contexts have them.
"""

from __future__ import annotations

import os

import click
from click.shell_completion import (
    BashComplete,
    CompletionItem,
    FishComplete,
    ShellComplete,
    ZshComplete,
    add_completion_class,
    split_arg_string,
)

# $2 is the text that bash replaces: the word's end after the last character of COMP_WORDBREAKS, but with an `@`
# (bash(1), "Programmable Completion"; `rl_special_prefixes` in its bashline.c).
_BASH = """\
%(complete_func)s() {
    local type value
    COMPREPLY=()
    while IFS=, read -r type value; do
        case $type in
            dir) compopt -o dirnames ;;
            file) compopt -o default ;;
            plain) COMPREPLY+=("$value") ;;
        esac
    done < <(env COMP_LINE="${COMP_LINE:0:COMP_POINT}" COMP_REPLACED="$2" %(complete_var)s=bash_complete \\
        "${1/#\\~/$HOME}" 2>/dev/null)
    [[ ${COMPREPLY[0]-} == */ ]] && compopt -o nospace
    return 0
}

complete -F %(complete_func)s %(prog_name)s
"""

_ZSH = """\
#compdef %(prog_name)s

%(complete_func)s() {
    local -a response described plain unfinished
    local type value description matches=$compstate[nmatches]
    response=("${(@f)$(env COMP_WORDS="${words[*]}" COMP_CWORD=$((CURRENT - 1)) %(complete_var)s=zsh_complete \\
        ${~words[1]} 2>/dev/null)}")
    # The answers to `--option=` are values without that beginning.
    [[ $PREFIX == --*=* ]] && compset -P 1 '*='
    for type value description in "${response[@]}"; do
        case $type,$description,$value in
            dir,*) _files -/ ;;
            file,*) _files ;;
            plain,_,*/) unfinished+=("$value") ;;
            plain,_,*) plain+=("$value") ;;
            plain,*) described+=("$value:$description") ;;
        esac
    done
    (( $#described )) && _describe %(prog_name)s described
    compadd -a plain
    compadd -S '' -a unfinished
    (( compstate[nmatches] > matches ))
}

if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
    %(complete_func)s "$@"
else
    (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
    compdef %(complete_func)s %(prog_name)s
fi
"""


class _Bash(BashComplete):
    source_template = _BASH

    def source(self) -> str:
        # This script uses nothing that needs click's check of the version, which starts another bash.
        return self.source_template % self.source_vars()

    def get_completion_args(self) -> tuple[list[str], str]:
        line = os.environ.get("COMP_LINE", "")
        _, *words = split_arg_string(line + " ''" if line[-1:].isspace() else line) or [""]
        return words[:-1], "".join(words[-1:])

    def format_completion(self, item: CompletionItem[str]) -> str:
        _, word = self.get_completion_args()
        typed = word.removeprefix(_option_prefix(word))
        kept = typed.removesuffix(os.environ.get("COMP_REPLACED", typed))
        return f"{item.type},{item.value.removeprefix(kept)}"


class _Zsh(ZshComplete):
    source_template = _ZSH


class _Fish(FishComplete):
    def format_completion(self, item: CompletionItem[str]) -> str:
        option = _option_prefix(self.get_completion_args()[1]) if item.type == "plain" else ""
        return super().format_completion(CompletionItem(option + item.value, item.type, item.help))


_SHELLS: dict[str, type[ShellComplete]] = {"bash": _Bash, "zsh": _Zsh, "fish": _Fish}


def _option_prefix(word: str) -> str:
    """The `--option=` with which a word begins; click answers with the values alone."""
    return word[: word.find("=") + 1] if word.startswith("-") else ""


def register_shells() -> None:
    """Make click use these scripts."""
    for shell in _SHELLS.values():
        add_completion_class(shell)


def completion_script(shell: str, command: click.Command, variable: str) -> str:
    """The script for bash, zsh or fish, which calls `gondolier` with this variable set."""
    return _SHELLS[shell](command, {}, "gondolier", variable).source()
