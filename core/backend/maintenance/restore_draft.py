"""Saves the document that a backup is restored onto, with the backup's own images, charts and manifests.

Their sources may be lost with the machine, or have work in progress, which must not meet the restored data.
"""

from __future__ import annotations

import zlib
from collections.abc import Mapping

from core.backend.documents.drafts import Documents
from core.backend.documents.submitted import check_document
from core.backend.records import Records
from core.environment.backups.exporting import ROWS
from core.environment.backups.importing import UnlockedExport
from core.model.attachments.content import decode
from core.model.attachments.paths import Attachments, named_paths
from core.model.attachments.pinning import with_digests
from core.model.document import parse
from core.store.documents import parse_stored
from core.store.transfer import read_rows


def stored_paths(backup: UnlockedExport) -> Mapping[str, str]:
    """The digest of each path that the backup's deployed document names."""
    document = read_rows(backup.read(ROWS))["environments"][0]["document"]
    return parse_stored(document, backup.environment).attachments if document else {}


def save_draft(records: Records, backup: UnlockedExport, text: str, file: str, attachments: Attachments) -> str:
    """Returns and raises what `Documents.apply` does."""
    declared, stored = parse(text, file), stored_paths(backup)
    digests = {named.path: stored[named.path] for named in named_paths(declared) if named.path in stored}
    rows = (row for row in read_rows(backup.read(ROWS))["attachments"] if row["digest"] in digests.values())
    offered = {row["digest"]: decode(zlib.decompress(row["content"])) for row in rows}
    pinned = with_digests(text, declared, digests | declared.attachments)
    message = Documents(records).keep(check_document(records.store, pinned, file, attachments, offered=offered))
    backup.keep_layers(records.store)
    return message
