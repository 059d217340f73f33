"""Moves the secrets of variables, commands and inline files into files of their own; each keeps its value."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise

from core.model.compose.project import SHELL, Data, Service, Target
from core.support.errors import Refusal
from core.support.redact.names import is_secret_name
from core.support.redact.texts import hide_spans, is_harmless, secret_spans
from core.support.redact.variables import contains_secret, is_secret_variable, may_be_sensitive

Span = tuple[int, int]

_INERT = re.compile(r"[\w.@%+=:,/-]+")
"""Text that a shell reads as it is, in any quotes."""

_HARD_TO_QUOTE = re.compile(r"<<|`|\$\(|\$\{[^}]*[-=+?]|\$'|#|\\")
_OPTIONS = ("-a", "-p", "-P")
"""Those for a password in the clients of Redis, MySQL and SQL Server."""

_OWN_START = {"redis": "docker-entrypoint.sh", "valkey": "docker-entrypoint.sh"}
"""The entry points of images that take their password only as an argument (their Dockerfiles, `ENTRYPOINT`)."""

_PERIOD_NAME = re.compile(r"(?i)(time|minutes|hours|days|_in|_age|expires?|rounds)$")
_LEAST_DISTINCT = 6
_SUBSCRIPT = re.compile(r"""\[["']([\w.-]+)["']\] *= *(["'])(.+?)\2""")
"""An assignment in Ruby, PHP or Python, as in `settings['password'] = 'text'`."""


class Secrets:
    """`files` has the value of each secret by its file's name; equal values share a file."""

    def __init__(self, services: Sequence[Service], target: Target) -> None:
        self.files: dict[str, str] = {}
        self._target = target
        variables = [(service, name, text) for service in services for name, text in service.env.items()]
        for service, name, text in variables:
            if _is_secret(name, text):
                self._location(service, name, text)
        self._known = set(self.files.values())
        # A password such as "postgres" is also a user, a host and a program.
        plain = {text for _, name, text in variables if re.search(r"(?i)(user|name|db|database)$", name)}
        names = " ".join(f"{service.name} {service.spec.get('image')}" for service in services)
        self._distinct = {text for text in self._known - plain if len(text) >= _LEAST_DISTINCT and text not in names}

    def move(self, service: Service) -> None:
        """Raises `Refusal` for a secret that a Docker host could only get on a command line."""
        self._move_variables(service)
        if kept := [
            name for name, text in service.env.items() if isinstance(text, str) and may_be_sensitive(name, text)
        ]:
            service.note("changed", f"{', '.join(kept)}: not taken for secret, and so in the document as text")
        for owner in (service.fields, *service.fields.get("jobs", ())):
            self._move_arguments(service, owner)
        if probe := service.fields.get("probe"):
            probe["command"] = self._by_shell(service, probe["command"])
        for path, file in service.fields["files"].items():
            described = dict(file) if isinstance(file, dict) else {"content": file}
            if self._spans(text := described.pop("content", "")):
                location = self._location(service, path.rpartition("/")[2], text)
                service.fields["files"][path] = {"secret": location} | described

    def _location(self, service: Service, name: str, text: str) -> Data:
        file = next((file for file, value in self.files.items() if value == text), "")
        if not file:
            file = re.sub(r"[^\w.-]", "_", f"{service.name}.{name}")[:200]
            while file.lower() in map(str.lower, self.files):
                file += "_"
            self.files[file] = text
        return {"file": f"{self._target.secrets}/{file}"}

    def _variable(self, service: Service, text: str) -> str:
        """The name of a variable with this secret, which is added if there is none."""
        names = (f"SECRET_{number}" for number in range(1, len(service.env) + 2))
        free = next(name for name in names if name not in service.env)
        value = {"kind": "secret", **self._location(service, free, text)}
        name = next((name for name, other in service.env.items() if other == value and name.isidentifier()), free)
        service.env[name] = value
        return name

    def _move_variables(self, service: Service) -> None:
        texts = dict(service.env)
        spans = {name: self._spans(text) for name, text in texts.items()}
        for name, text in texts.items():
            is_foreign = any(text[start:end] not in self._known for start, end in spans[name])
            is_foreign = is_foreign or contains_secret(name, hide_spans(text, spans[name]))
            if _is_secret(name, text) or is_foreign or spans[name] == [(0, len(text))]:
                service.env[name] = {"kind": "secret", **self._location(service, name, text)}
                if text != text.rstrip("\n") or "\r" in text:
                    service.note("changed", f"{name} loses its final line end, and any carriage return")
        for name, text in texts.items():
            if isinstance(service.env[name], str):
                service.env[name] = _replaced(
                    text, spans[name], lambda secret, _: f"$({self._variable(service, secret)})"
                )

    def _spans(self, text: str, before: str = "") -> list[Span]:
        """The secrets in a text, which may be the word after an option; they do not overlap."""
        start = f"{before} " if before.startswith("-") and "=" not in before else ""
        candidates = [*self._known_spans(start + text), *_recognised_spans(start + text)]
        spans: list[Span] = []
        for first, last in sorted(candidates, key=lambda span: (span[0], -span[1])):
            if first >= len(start) + (spans[-1][1] if spans else 0):
                spans.append((first - len(start), last - len(start)))
        is_whole = start and is_secret_name(before) and spans and not text.startswith("-")
        return [(0, len(text))] if is_whole else spans

    def _known_spans(self, text: str) -> Iterator[Span]:
        for secret in (secret for secret in self._known if secret in text):
            option = rf"(?:^|\s)(?:{'|'.join(_OPTIONS)}) ?[\"']?"
            before = rf"(?:^|[\s\"'=:]|{option})" if secret in self._distinct else option
            pattern = rf"{before}({re.escape(secret)})(?![^\s\"'@;&,)])"
            yield from (match.span(1) for match in re.finditer(pattern, text))

    def _word_spans(self, words: Sequence[str]) -> list[list[Span]]:
        return [self._spans(word, before) for before, word in zip(("", *words), words, strict=False)]

    def _move_arguments(self, service: Service, owner: Data) -> None:
        entrypoint = owner.get("entrypoint") or service.fields["entrypoint"]
        words = [*entrypoint, *owner.get("command", ())]
        if not any(spans := self._word_spans(words)):
            return
        if not self._target.docker:
            words = [
                _replaced(*each, lambda secret, _: f"$({self._variable(service, secret)})")
                for each in zip(words, spans, strict=True)
            ]
        elif _script_index(words) is not None:
            words = self._by_shell(service, words)
        else:
            owner |= {
                "entrypoint": self._by_shell(service, [*self._own_start(service, entrypoint), *words]),
                "command": [],
            }
            return
        parts = {"entrypoint": words[: len(entrypoint)], "command": words[len(entrypoint) :]}
        owner |= {name: part for name, part in parts.items() if part}

    def _own_start(self, service: Service, entrypoint: Sequence[str]) -> list[str]:
        """What the image puts before the words."""
        if entrypoint or service.facts.entrypoint or (service.facts.command and not service.build):
            return [] if entrypoint else [*service.facts.entrypoint]
        if service.program in _OWN_START and "bitnami" not in service.spec["image"]:
            return [_OWN_START[service.program]]
        fix = "put the image's entry point into `entrypoint`, so that a shell can add it; or convert for a cluster"
        raise Refusal(
            "its `command` has a secret, which a Docker host takes only in a variable", where=service.key, fix=fix
        )

    def _by_shell(self, service: Service, words: list[str]) -> list[str]:
        """The same command, in which a shell takes the secrets from variables."""
        spans, index = self._word_spans(words), _script_index(words)
        if not any(spans):
            return words
        if index is not None and not any(spans[index + 1 :]):
            return [*words[:index], self._script(service, words[index], spans[index]), *words[index + 1 :]]
        service.note("changed", "/bin/sh puts a secret into its command or probe")
        quoted = (self._quoted(service, *each) for each in zip(words, spans, strict=True))
        return ["/bin/sh", "-c", f"exec {' '.join(quoted)}"]

    def _quoted(self, service: Service, word: str, spans: Sequence[Span]) -> str:
        cuts = [0, *(position for span in spans for position in span), len(word)]
        parts = enumerate(word[start:end] for start, end in pairwise(cuts))
        quoted = (
            f'"${self._variable(service, part)}"' if number % 2 else shlex.quote(part) for number, part in parts if part
        )
        return "".join(quoted) or "''"

    def _script(self, service: Service, script: str, spans: Sequence[Span]) -> str:
        """A script whose quoting is not plain becomes a secret as a whole."""
        if _HARD_TO_QUOTE.search(script) or not all(_INERT.fullmatch(script[start:end]) for start, end in spans):
            return f'eval "${self._variable(service, script)}"'
        forms = {"": '"${}"', '"': "${{{}}}", "'": "'\"${}\"'"}
        return _replaced(
            script,
            spans,
            lambda secret, start: forms[_open_quote(script[:start])].format(self._variable(service, secret)),
        )


def _is_secret(name: str, text: str) -> bool:
    """A period is no secret, although its name may have a word such as TOKEN."""
    is_setting = _PERIOD_NAME.search(name) and re.fullmatch(r"\d{1,9}[a-z]{0,3}", text)
    is_named = is_secret_name(name) and bool(text.strip()) and not (is_harmless(text) or is_setting)
    return is_named or is_secret_variable(name, text)


def _recognised_spans(text: str) -> Iterator[Span]:
    """What looks like a secret, without its quotes; not what a shell will replace."""
    for first, last in secret_spans(text):
        is_quoted = text[first] in "\"'" and text[last - 1] == text[first]
        start, end = first + is_quoted, last - is_quoted
        if text[start:end].strip() and not re.match(r"\$[{(A-Za-z_]|`", text[start:end]):
            yield start, end
    yield from (match.span(3) for match in _SUBSCRIPT.finditer(text) if _is_secret(match[1], match[3]))


def _replaced(text: str, spans: Sequence[Span], replacement: Callable[[str, int], str]) -> str:
    parts, position = [], 0
    for start, end in spans:
        parts += [text[position:start], replacement(text[start:end], start)]
        position = end
    return "".join([*parts, text[position:]])


def _script_index(words: Sequence[str]) -> int | None:
    """The place of the script, if the words begin with a shell and its `-c`."""
    is_script = len(words) > 2 and SHELL.fullmatch(words[0]) and re.fullmatch(r"-[a-z]*c[a-z]*", words[1])
    return 2 if is_script else None


def _open_quote(script: str) -> str:
    """The quote that is open at the end of a script without backslashes; "" for none."""
    return re.sub(r"""(?s)^(?:[^"']|"[^"]*"|'[^']*')*""", "", script)[:1]
