"""Finds and hides secrets: by name (`names`), by pattern (`texts`), by value (`known`) and in Kubernetes objects.

No other package decides what counts as a secret, and nothing here does I/O.
"""

from core.support.redact.texts import HIDDEN, may_be_secret, redact, without_keys

__all__ = ["HIDDEN", "may_be_secret", "redact", "without_keys"]
