"""Checks a document with the files that were sent with it; no path of a document is opened here."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial

from core.environment.checks.document import find_mistakes
from core.model.attachments.checking import Submission, checked_contents
from core.model.attachments.content import digest_of, encode
from core.model.attachments.paths import Attachments
from core.model.attachments.pinning import with_digests
from core.model.document import DocumentError, parse
from core.model.environment import Environment
from core.model.hiding import placeholder_problems
from core.store.settings import read_settings
from core.store.store import Store
from core.store.surroundings import surroundings


@dataclass(frozen=True, slots=True)
class CheckedDocument:
    """A document without mistakes: the text to store, and its attachments by digest."""

    environment: Environment
    text: str
    contents: dict[str, bytes]

    def save(self, store: Store, base: int | None) -> None:
        """Save it as the caller's draft."""
        store.drafts.save(self.environment.name, self.text, store.caller, base, self.contents)


def check_document(
    store: Store, text: str, file: str, attachments: Attachments | None, *, source: str = ""
) -> CheckedDocument:
    """Validate a document and its attachments, and return it with their digests.

    Raises `DocumentError` with the mistakes of the document or, if it has none, with those of its files. Digests are
    looked up in the document's own environment, or in the `source` that it is a clone of.
    """
    if problems := placeholder_problems(text, file):
        raise DocumentError(problems)
    environment = parse(text, file, extra_check=find_mistakes)
    submission = Submission(environment, text, file, attachments or {})
    of_environment = partial(store.attachments.get, source or environment.name)
    stored = store.attachments.of_any_environment if surroundings().is_own else of_environment
    contents = checked_contents(submission, stored, read_settings().host_paths)
    encoded = {path: encode(content) for path, content in contents.items()}
    digests = {path: digest_of(content) for path, content in encoded.items()}
    by_digest = {digests[path]: content for path, content in encoded.items()}
    return CheckedDocument(environment, with_digests(text, environment, digests), by_digest)
