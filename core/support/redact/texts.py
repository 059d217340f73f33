"""Finds secrets in any text, by their form or by the name before them.

No pattern reads a part of the text more than a few times: the time is linear, also for a line of size_text.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from core.support.redact.names import ends_as_secret, is_secret_name

HIDDEN = "[hidden]"

Span = tuple[int, int]

_MAY_CONTAIN_SECRET = re.compile(r"[=:,<\s]|[\w.-]{16}")
"""Most texts in an object are short words, which none of the other patterns needs to read."""

# A truncated key is hidden up to the end of the text.
_KEY = re.compile(r"(?s)(-----BEGIN [A-Z ]{0,20}PRIVATE KEY.*?(?:-----END [A-Z ]{0,20}PRIVATE KEY[A-Z ]*-----|\Z))")

PASSWORD_OPTIONS = {
    **dict.fromkeys(("mysql", "mysqladmin", "mysqldump", "mariadb", "mariadb-admin", "mariadb-dump"), "-p"),
    **dict.fromkeys(("mongo", "mongosh", "mongodump", "mongorestore", "sshpass"), "-p "),
    **dict.fromkeys(("redis-cli", "valkey-cli"), "-a "),
    "sqlcmd": "-P ",
}
"""The short option for a password, by program; with a space, the password may be the next word."""


def _client_form(option: str) -> re.Pattern[str]:
    programs = "|".join(name for name, own in PASSWORD_OPTIONS.items() if own == option)
    before = rf"(?<![\w-])(?:{programs})(?: ++[^\s;|&]{{1,100}}+){{0,16}}? ++{option.replace(' ', ' ?')}"
    return re.compile(rf"""{before}('[^'\n]{{1,200}}'|"[^"\n]{{1,200}}"|[^\s"';|&-][^\s"';|&]*+)""")


_FORMS = (
    *map(_client_form, dict.fromkeys(PASSWORD_OPTIONS.values())),
    _KEY,
    re.compile(r"\b(?:Bearer|Basic)[ \t]++([A-Za-z0-9._~+/=-]{8,})"),
    # The password in an address, up to the last "@"; not a port, after which a path may have one.
    re.compile(r"""://[^\s/:\["]{0,200}+:(?!\d{2,5}[/?#,;'])((?:(?!://)[^\s"])+|[^\s"]{1,100})@"""),
    # The same as Go's driver for MySQL writes it.
    re.compile(r":([^\s:@]++)@tcp\("),
    # curl's login, Redis' configuration, and XML.
    re.compile(r"""(?<!\S)(?:-u|--user)[ =]["']?[A-Za-z][\w.@-]*+:(?!\d+\b)([^\s"']++)"""),
    re.compile(r"(?m)^[ \t]*+(?:requirepass|masterauth)[ \t]++(\S++)"),
    re.compile(r"(?i)<(?:password|passphrase|secret|token)>([^<]++)</"),
    # JSON Web Tokens, and the tokens of AWS, GitHub, GitLab and Slack.
    re.compile(
        r"(?<![\w-])(eyJ[\w-]{8,}+\.[\w-]{8,}(?:\.[\w-]*)?|(?:AKIA|ASIA)[A-Z0-9]{16}|gh[opsur]_\w{20,}"
        r"|github_pat_\w{20,}|(?:glpat-|gdl_)[\w-]{20,}|xox[abp]-[\w-]{10,})"
    ),
    re.compile(r"hooks\.slack\.com/services/([\w/]+)"),
)

_QUOTE = r"""(?:\\?["'])?"""
_NAMED = re.compile(
    rf"""(?<![\w.-])(?:
        name{_QUOTE}:[ ]?{_QUOTE}(?P<variable>[\w.-]++){_QUOTE},?\s*+{_QUOTE}value{_QUOTE}:[ \t]*+
      | (?P<name>[\w.-]++)(?P<quote>{_QUOTE})[ \t]*+(?P<sign>=>|=++|:)[ \t]*+
      | (?P<option>--[\w.-]++)(?:[ \t]++|{_QUOTE},[ ]?(?=\\?["']))(?!{_QUOTE}-)
    )""",
    re.VERBOSE,
)
"""What precedes a value: a container's variable as JSON or YAML, an assignment, or an option."""

# Atomic groups, because a possessive group matches too much before Python 3.11.5 (python/cpython#100061).
_QUOTED = re.compile(r""""(?>(?:[^"\\]+|\\.)*)"|'(?>(?:[^']+|'')*)'|\\"(?>(?:[^\\]+|\\(?!"))*)\\\"""", re.DOTALL)
_NEXT = r"""[;,&][\w.-]{1,40}=|,["']|["'][,}\]]|["',;]{1,3}(?!\S)"""
_WORD = re.compile(rf"""(?:(?:Bearer|Basic|Token) )?(?>(?:[^\s;,&"']+|(?!{_NEXT})\S)+)""")
_REST_OF_LINE = re.compile(r"(?>(?:[^ ;&\r\n]+|[ ;&](?![\w.-]{1,40}=))+)")
_BLOCK = re.compile(r"[|>][-+]?(?=\n)")
_INDENTED = re.compile(r"\n( *+)[^\n]*+")
_LINE_START = re.compile(r"(?:\A|\n)([ \t]*(?:- |export )?)\Z")

_HARMLESS = re.compile(r"(?i:true|false|none|null|<none>)|\[hidden[^\]]*\]|(?:/[a-z0-9._-]+){2,}/?|\$\(\w+\)|\$\{\w+\}")
_HARMLESS_START = re.compile(r"\[hidden[\],:]|\$\([a-z]+ |\{\{ |[{\[](?:[\s\"}\]]|\Z)")


def redact(text: str) -> str:
    """Hide what looks like a secret: private keys, tokens, passwords in addresses, assignments and options."""
    return hide_spans(text, secret_spans(text)) if _MAY_CONTAIN_SECRET.search(text) else text


def may_be_secret(text: str) -> bool:
    """Whether a text should not be echoed at all: it may be a damaged key or URL that no pattern matches."""
    return "PRIVATE KEY" in text or ("://" in text and "@" in text) or redact(text) != text


def without_keys(text: str) -> str:
    """Hide only private keys; for the content of machines' files, which plans show."""
    return _KEY.sub(HIDDEN, text)


def secret_spans(text: str) -> Iterator[Span]:
    """The spans of a text that look like secrets; they may overlap."""
    for form in _FORMS:
        yield from (match.span(1) for match in form.finditer(text) if not is_harmless(match[1]))
    position, several_lines = 0, "\n" in text
    while named := _NAMED.search(text, position):
        position = named.end()
        if _names_secret(named) and not _HARMLESS_START.match(text, position):
            start, position = position, _end_of_value(named, several_lines)
            if not is_harmless(text[start:position].strip("\\\"' ")):
                yield start, position


def hide_spans(text: str, spans: Iterable[Span]) -> str:
    """The text with one placeholder for each group of overlapping spans."""
    segments, position = [], 0
    for start, end in sorted(spans):
        if start >= position:
            segments += [text[position:start], HIDDEN]
        position = max(position, end)
    return "".join([*segments, text[position:]])


def is_harmless(value: str) -> bool:
    """Whether a value cannot be a secret whatever its name: empty, a boolean, a path, or a variable reference."""
    variable = value.startswith("$") and value[1:].isidentifier() and value.isupper() and is_secret_name(value[1:])
    return not value or variable or _HARMLESS.fullmatch(value) is not None


def _names_secret(named: re.Match[str]) -> bool:
    if named["sign"] != ":":
        return is_secret_name(named["variable"] or named["option"] or named["name"])
    if named["quote"]:
        # Not the name of an object in a sentence: `failed for volume "db-secret" : not found`.
        value = named.string[named.end() : named.end() + 1]
        return is_secret_name(named["name"]) and (value in "\\\"'" or value.isdigit() or " " not in named[0])
    return ends_as_secret(named["name"])


def _end_of_value(named: re.Match[str], several_lines: bool) -> int:
    """The end of a value: its closing quote, the end of its word or, in a config file, the end of its line."""
    text, start = named.string, named.end()
    before = text[max(0, named.start() - 80) : named.start()]
    # One line with a colon is a message about something of that name.
    setting = named["sign"] == "=" or several_lines
    line = _LINE_START.search(before) if setting and not named[0].startswith("-") else None
    if line and (block := _BLOCK.match(text, start)):
        return _end_of_block(text, block.end(), len(line[1]))
    value = _QUOTED.match(text, start) or (_REST_OF_LINE if line else _WORD).match(text, start)
    return value.end() if value else start


def _end_of_block(text: str, position: int, indent: int) -> int:
    """The end of a block of YAML: of the lines that are empty or indented further."""
    while (line := _INDENTED.match(text, position)) and (len(line[1]) > indent or line[0] == "\n"):
        position = line.end()
    return position
