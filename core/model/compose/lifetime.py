"""Tells the services that run once from those that keep running.

Compose restarts nothing unless `restart` says so, and most files leave that out for servers, too. An application is
restarted whenever it ends, and a job is awaited, so a service that gives no sign of either is left to the user.
"""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise

from core.model.compose.names import mentions
from core.model.compose.project import SHELL, Service


def _any_word(pattern: str) -> re.Pattern[str]:
    return re.compile(rf"(?i)(?<![a-z])({'|'.join(pattern.split())})(?![a-z])")


_ONCE = _any_word(
    r"""migrat\w* init(db|iali[sz]er?)? setup seed(er|s|ing)? bootstrap create(buckets?|db|superuser)? permissions?
    perms chown fixtures? loaddata collectstatic restore flyway liquibase alembic"""
)
_SERVING = _any_word(
    r"""serve \w*server start \w*workers? work celery\w* sidekiq horizon beat cron\w* supercronic schedul\w+ queue
    consumer? listen\w* watch\w* daemon agent bot proxy tunnel exporter g?unicorn uvicorn uwsgi daphne puma nginx
    httpd apache2 fpm supervisord socat nodemon"""
)
_ROLES = _any_word("app api web backend frontend")
_TOOLS = frozenset(
    r""": [ [[ apk apt-get break cat cd chgrp chmod chown continue cp createdb curl date dd dropdb echo exit export
    false find grep gunzip gzip hostname id install ln ls mariadb mariadb-dump mc mkdir mongodump mongoimport
    mongorestore mongosh mv mysql mysqladmin mysqldump openssl pg_dump pg_isready pg_restore printf psql redis-cli rm
    rsync sed set sleep sqlite3 stat tar tee test touch true ulimit umask unzip wc wget""".split()  # noqa: SIM905
)
"""Programs that end by themselves."""

_ENDLESS = re.compile(
    r"(?s)\b(while (true|:|sleep|\[ 1 \]|/bin/true)|until false)(?!.*\b(break|exit 0)\b)"
    r"|\bsleep (inf|\d{3,}|\d+[hd])|\btail\b[^;&|\n]* -\w*[fF]|--watch\b|\bs_server\b"
)
_HERE_DOCUMENT = re.compile(r"""(?s)<<-?\s*(['"]?)(\w+)\1([^\n]*)\n.*?\n\s*\2\b""")
_BEFORE_PROGRAM = re.compile(r"[!{}]|do|done|elif|else|exec|fi|if|then|until|while|\w+=.*")
_SEPARATORS = ";&|()\n"


def runs_once(service: Service, services: Sequence[Service]) -> bool | None:
    """Whether a service ends when its work is done; None if nothing tells."""
    spec = service.spec
    conditions = (other.spec.get("depends_on", {}).get(service.key, {}).get("condition") for other in services)
    if "service_completed_successfully" in conditions:
        return True
    words = _command(service)
    if is_restarted(service) or _ENDLESS.search(" ".join(words)):
        return False
    programs = [command for command in _commands(words) if not is_tool(command[0])]
    if words and not programs and not (spec.get("tty") or spec.get("stdin_open")):
        return True
    return False if spec.get("ports") or spec.get("expose") else _by_names(service, services, programs)


def is_restarted(service: Service) -> bool:
    """Whether Docker would start it again after it has succeeded."""
    return _policy(service) in ("always", "unless-stopped", "any")


def is_tool(program: str) -> bool:
    return posixpath.basename(program) in _TOOLS


def _policy(service: Service) -> str:
    return str(service.spec.get("deploy", {}).get("restart_policy", {}).get("condition") or service.spec.get("restart"))


def _by_names(service: Service, services: Sequence[Service], programs: Sequence[Sequence[str]]) -> bool | None:
    """By the words of its programs, then by its own name, then by how it is used."""
    names = [" ".join(posixpath.basename(word) for word in words if word[:1] != "-") for words in programs]
    serves, is_stopped = any(map(_SERVING.search, names)), _policy(service) in ("no", "none")
    if (names and all(map(_ONCE.search, names))) or _ONCE.search(f"{service.key} {service.program}"):
        return True if is_stopped or not serves else None
    if serves or "probe" in service.fields or _runs_as_its_image_does(service):
        return False
    if any(mentions(other, service.name) for other in services if other is not service):
        return False
    if is_stopped or _ends_with_tool(_command(service)):
        return True
    return False if _SERVING.search(service.key) or _ROLES.search(service.key) else None


def _ends_with_tool(words: Sequence[str]) -> bool:
    """Nobody copies or loads something after a server, but some wait or exit."""
    return any(is_tool(last[0]) and last[0] not in ("sleep", "exit") for last in list(_commands(words))[-1:])


def _command(service: Service) -> list[str]:
    """What the file or its Dockerfile has it run."""
    own = [*service.fields["entrypoint"], *service.fields["command"]]
    return own or ([*service.facts.entrypoint, *service.facts.command] if service.build else [])


def _runs_as_its_image_does(service: Service) -> bool:
    """An image's own program is taken for a server, unless it is the user's own and has no port."""
    facts, own = service.facts, [*service.fields["entrypoint"], *service.fields["command"]]
    if not own:
        is_doubtful = service.build or _policy(service) in ("no", "none")
        return bool(facts.ports) or not (is_doubtful and (facts.entrypoint or facts.command))
    is_usual = own[0].startswith("-") or own[0] in (service.program, f"{service.program}d", *facts.command[:1])
    return is_usual and (service.is_database or (bool(facts.ports) and not own[0].startswith(("node", "python"))))


def _commands(words: Sequence[str]) -> Iterator[Sequence[str]]:
    """The simple commands that these words run, each with its program first; not a tool behind `|` or `||`."""
    start = next((index for index, word in enumerate(words) if SHELL.fullmatch(word)), len(words))
    scripts = (script for flags, script in pairwise(words[start:]) if re.fullmatch(r"-[a-z]*c[a-z]*", flags))
    if (script := next(scripts, None)) is None:
        yield from [words] if words else []
        return
    separator = ""
    for is_separator, group in groupby(_tokens(script), key=lambda token: bool(token) and not token.strip(_SEPARATORS)):
        command = list(group)
        while command and _BEFORE_PROGRAM.fullmatch(command[0]):
            del command[0]
        if is_separator:
            separator = command[0]
        elif command and command[0] != "for" and not ("|" in separator and is_tool(command[0])):
            yield command


def _tokens(script: str) -> list[str]:
    """A script with an open quote is one word."""
    plain = re.sub(r"(?m)\\\n|\d?>&\d|&>|^\s*#.*", " ", _HERE_DOCUMENT.sub(r"\3", script))
    lexer = shlex.shlex(plain, posix=True, punctuation_chars=_SEPARATORS)
    lexer.whitespace, lexer.whitespace_split, lexer.commenters = " \t\r", True, ""
    try:
        return list(lexer)
    except ValueError:
        return [script]
