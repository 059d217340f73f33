"""Reads a passphrase from a file or a variable, by the rules for the secrets of documents."""

from core.store.secrets import read_secret

__all__ = ["read_secret"]
