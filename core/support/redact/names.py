"""Decides which names of variables, options and fields denote a secret, and which only describe where it is stored."""

from __future__ import annotations

import re
from functools import lru_cache
from itertools import pairwise

_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")


def _word_set(words: str) -> frozenset[str]:
    return frozenset(words.split())


_SECRET = re.compile(
    r"(?:pass(?:word|wd|phrase|code)s?|(?<!by)(?<!com)pass|pwd|secret|token|credentials?|creds"
    r"|(?:api|access|private|secret|license)keys?|connectionstring)$"
)
"""The end of a word, or of two in a row, that makes a name secret: "PGPASSWORD", "SECRET_KEY_BASE", "apiKey"."""

_LAST = _word_set("auth authorization cookie dsn pw salt pepper")
"""Words that make a name secret only at its end."""

_LAST_OF_SEVERAL = _word_set("key keys secrets tokens")
"""The same, but not alone: Kubernetes has a field `key` in every selector and every reference."""

_PUBLIC_KEYS = _word_set(
    "public pub host topology label annotation taint match partition routing sort primary foreign cache idempotency"
    " object map user username password token"
)
"""Words before "key" that make it a public key, or the name of an entry: "topologyKey", "adminPasswordKey"."""

_METADATA_WORDS = _word_set(
    "name names namespace ref refs reference file files filename path dir directory mount url uri endpoint host port"
    " class provider store type kind mode method format policy header prefix length size count ttl timeout seconds"
    " lifetime expiry expiration interval enabled disabled required audience issuer version description selector"
    " uid"
)
"""Last words of names that are about a secret: "secretName", "PASSWORD_FILE", "tokenTTL"."""

_SWITCHES = _word_set("existing use enable disable allow require skip max min automount")
"""First words of such names: "existingSecret", "MAX_TOKENS"."""

_TABLES = ("passwords", "secrets", "tokens", "credentials", "secretenv", "secretdata", "secretvalues", "stringdata")


@lru_cache(maxsize=4096)
def is_secret_name(name: str) -> bool:
    """Whether the value of a variable, an option or a field with this name is a secret."""
    words = _words(name)
    if not words or is_reference(name):
        return False
    pairs = map("".join, pairwise(words))
    if words[-1] in _LAST or any(_SECRET.search(word) for word in (*words, *pairs)):
        return True
    return name == "KEY" or (len(words) > 1 and words[-1] in _LAST_OF_SEVERAL)


def ends_as_secret(name: str) -> bool:
    """Whether a word before a colon names a secret; in a sentence, "ca.key:" and "token-review:" do not."""
    plain = "-" not in name and "." not in name and len(_words(name)) > 1
    return is_secret_name(name) and (plain or _SECRET.search("".join(_words(name))) is not None)


def is_secret_table(name: str) -> bool:
    """Whether a table or a list with this name holds secrets, whatever its entries are called."""
    return "".join(_words(name)).endswith(_TABLES) and not is_reference(name)


@lru_cache(maxsize=4096)
def is_reference(name: str) -> bool:
    """Whether a name says where or how a secret is kept."""
    words = _words(name)
    if not words:
        return False
    public = words[-1] in ("key", "keys") and len(words) > 1 and words[-2] in _PUBLIC_KEYS
    return public or words[-1] in _METADATA_WORDS or words[0] in _SWITCHES or "pullsecret" in "".join(words)


def _words(name: str) -> list[str]:
    """The words of a name in any style, without the domain of an annotation."""
    return [word.lower() for word in _WORD.findall(name.rpartition("/")[2])]
