"""Checks a document with the files that were sent with it; no path of a document is opened here."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from core.environment.checks.document import find_mistakes
from core.model.attachments.checking import Submission, checked_contents
from core.model.attachments.content import Content, Image, digest_of, encode
from core.model.attachments.images import parse_config
from core.model.attachments.paths import Attachments
from core.model.attachments.pinning import with_digests
from core.model.document import DocumentError, parse
from core.model.environment import Environment
from core.model.hiding import placeholder_problems
from core.store.images.keeping import layers_of, prune
from core.store.images.layers import Layers
from core.store.settings import read_settings
from core.store.store import Store
from core.store.surroundings import surroundings


@dataclass(frozen=True, slots=True)
class CheckedDocument:
    """A document without mistakes: the text to store, and its attachments by digest.

    `layers` are the ids of those that its own images have, and `waiting` is where this computer has read some to.
    """

    environment: Environment
    text: str
    contents: dict[str, bytes]
    layers: frozenset[str] = frozenset()
    waiting: frozenset[Layers] = frozenset()

    def save(self, store: Store, base: int | None) -> None:
        """Save it as the caller's draft."""
        name = self.environment.name
        store.drafts.save(name, self.text, store.caller, base, self.contents)
        for offered in (*self.waiting, *self._of_other_environments(store)):
            layers_of(store, name).take(offered, self.layers)
        prune(store, name)

    def _of_other_environments(self, store: Store) -> list[Layers]:
        """A document that was exported from one environment may be saved as another, but not on a server."""
        records = store.environments.list() if self.layers and surroundings().is_own else ()
        return [layers_of(store, record.name) for record in records]


def check_document(
    store: Store,
    text: str,
    file: str,
    attachments: Attachments | None,
    *,
    source: str = "",
    offered: Mapping[str, Content] | None = None,
) -> CheckedDocument:
    """Validate a document and its attachments, and return it with their digests.

    Raises `DocumentError` with the mistakes of the document or, if it has none, with those of its files. Digests are
    looked up in the document's own environment, or in the `source` that it is a clone of, unless they are `offered`.
    """
    if problems := placeholder_problems(text, file):
        raise DocumentError(problems)
    environment = parse(text, file, extra_check=find_mistakes)
    submission = Submission(environment, text, file, attachments or {})
    of_environment = partial(store.attachments.get, source or environment.name)
    stored = store.attachments.of_any_environment if surroundings().is_own else of_environment
    contents = checked_contents(
        submission, lambda digest: (offered or {}).get(digest) or stored(digest), read_settings().host_paths
    )
    encoded = {path: encode(content) for path, content in contents.items()}
    digests = {path: digest_of(content) for path, content in encoded.items()}
    by_digest = {digests[path]: content for path, content in encoded.items()}
    configs = (parse_config(content.config) for content in contents.values() if isinstance(content, Image))
    layers = frozenset(layer for config in configs for layer in config.layers)
    waiting = frozenset(Layers(Path(sent.layers)) for sent in submission.attachments.values() if sent.layers)
    return CheckedDocument(environment, with_digests(text, environment, digests), by_digest, layers, waiting)
