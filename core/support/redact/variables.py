"""Recognises the secrets among a container's variables by their values.

The rules for names are made for Kubernetes' fields, where "primaryKey" or "hostKey" names an entry. For a variable,
a random value wins over its name.
"""

from __future__ import annotations

import re

_PUBLIC = re.compile(
    r"(?i)(?<![a-z])(u?u?id|sha\d*|digest|checksum|commit|revision|version|image|tag|fingerprint|file|path|dir|name"
    r"|host(name)?|bucket|(pub(lic)?|publishable|site)_?key)s?$"
)
"""Names of values that look random, and are no secrets."""

_KEY_NAME = re.compile(r"(?i)key|salt|secret|jwt")
_SENSITIVE_NAME = re.compile(r"(?i)key|salt|secret|token|pass(?!ive)|credential|webhook")
_WORDS_OR_DIGITS = re.compile(r"(?i)(?<![a-z])(pin|mnemonic|seed_phrase|htpasswd)$")
_LOGINS = re.compile(r"(?i)auth.*(users?|logins?)$")
_TOKEN = re.compile(r"[\w+=-][\w+/=-]{15,}")
_RUN = re.compile(r"[A-Za-z0-9]{16,}")
_PASSWORD_HASH = re.compile(r"\$(2[abxy]|apr1|argon2\w*|[156y])\$\S{20}")
_LEAST_TURNS = 6


def is_secret_variable(name: str, value: str) -> bool:
    """Whether the whole value is a secret, although its name alone may not say so."""
    if _WORDS_OR_DIGITS.search(name):
        return len(value) > 3 and value.lower() not in ("true", "false") and not value.startswith("/")
    if _LOGINS.search(name) and ":" in value:
        return True
    is_key = _KEY_NAME.search(name) and re.search(r"\d", value) and not value.isdecimal()
    return bool(_TOKEN.fullmatch(value) and (is_key or _has_random_part(value))) and not _PUBLIC.search(name)


def contains_secret(name: str, value: str) -> bool:
    """Whether a part of it is random, as in the address of a webhook, or is the hash of a password."""
    return bool(_PASSWORD_HASH.search(value)) or (_has_random_part(value) and not _PUBLIC.search(name))


def may_be_sensitive(name: str, value: str) -> bool:
    """Whether a variable that is not taken for a secret deserves a second look."""
    is_setting = len(value) < 8 or value.isdecimal() or value.startswith("/") or "$(" in value
    return not is_setting and bool(_SENSITIVE_NAME.search(name) or _has_random_part(value))


def _has_random_part(value: str) -> bool:
    """Words, also in camel case and with a number, seldom turn between letters and digits."""
    runs = (run[0] for run in _RUN.finditer(value) if value[max(0, run.start() - 7) : run.start()] != "sha256:")
    return any(len(re.findall(r"\d(?=\D)|\D(?=\d)|[A-Z][a-z]?(?=[A-Z])", run)) >= _LEAST_TURNS for run in runs)
