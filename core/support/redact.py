"""A safeguard that removes secrets from reports, logs and the journal."""

from __future__ import annotations

import re

HIDDEN = "[hidden]"

_WORDS = (
    r"pass(?:word|wd|phrase)?|secret(?:[_-]?access)?(?:[_-]?key)?|token|(?:api|access|private)[_-]?key|credentials?"
)

# A truncated key is hidden up to the end of the text.
_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|\Z)", re.DOTALL)

_NAME = re.compile(rf"(?i)(?:{_WORDS})")

_TOKENS = (
    r"eyJ[\w-]{8,}\.[\w-]{8,}(?:\.[\w-]*)?|(?:AKIA|ASIA)[A-Z0-9]{16}|gh[opsur]_\w{20,}|glpat-[\w-]{20,}"
    r"|xox[abp]-[\w-]{10,}"
)
"""Tokens that are known by their form: JSON Web Tokens, and those of AWS, GitHub, GitLab and Slack."""

# No pattern begins with a repetition: the time would grow with the square of a line's length.
_PATTERNS: tuple[tuple[re.Pattern[str], str], ...] = (
    (_KEY, HIDDEN),
    (re.compile(r"\b(Bearer|Basic)\s+[A-Za-z0-9._~+/=-]{8,}"), rf"\1 {HIDDEN}"),
    (re.compile(r"(://[^\s/:@]{0,200}):[^\s/@]+@"), rf"\1:{HIDDEN}@"),
    (re.compile(rf"\b(?:{_TOKENS})"), HIDDEN),
    (re.compile(rf"(?i)(--[\w-]{{0,40}}(?:{_WORDS})[\w-]{{0,40}}\s+)[^\s-]\S*"), rf"\1{HIDDEN}"),
    (re.compile(rf"(?i)((?:{_WORDS})[\"']?\s*[=:]\s*)(\"[^\"]*\"|'[^']*'|[^\s,;\"']+)"), rf"\1{HIDDEN}"),
)


def redact(text: str) -> str:
    """Hide anything that looks like a secret: private keys, bearer tokens, passwords in URLs and assignments."""
    for pattern, replacement in _PATTERNS:
        text = pattern.sub(replacement, text)
    return text


def looks_secret(name: str) -> bool:
    """Whether a variable or an option with this name contains a secret."""
    return _NAME.search(name) is not None


def without_keys(text: str) -> str:
    """Hide only private keys; for the content of machines' files, which plans show."""
    return _KEY.sub(HIDDEN, text)
