"""The file with a document that a command names."""

from __future__ import annotations

import sys
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from core.api.team.interface import DocumentFile
from core.cli.arguments import UserPath
from core.cli.output import print_progress
from core.cli.running import FAILED, WRONG_DOCUMENT, is_verbose, stop
from core.support.errors import Refusal

if TYPE_CHECKING:
    import asyncio

    from core.api.backend import BackendApi

FILE = UserPath(exists=True, dir_okay=False, allow_dash=True, path_type=Path)
_QUIET_SECONDS = 2.0


@dataclass(frozen=True, slots=True)
class NamedDocument:
    """The text of the file that a command names."""

    file: Path
    text: str

    @property
    def environment(self) -> str:
        """The name in the text. Raises `DocumentError` if it has none."""
        from core.model.document import parse
        from core.model.parsing.outline import written_value

        return written_value(self.text, "environment") or parse(self.text, str(self.file)).name

    async def with_files(self, skip: Collection[str] = ()) -> DocumentFile:
        """The text with the manifests, charts and own images that it names, except at the paths to `skip`."""
        from core.api.local.attachments import read_attachments

        output = _BuildOutput()
        attachments = await read_attachments(self.text, self._origin, skip, build=output.add)
        output.end(failed=any(attachment.trouble for attachment in attachments.values()))
        return DocumentFile(self.text, str(self.file), attachments)

    @property
    def _origin(self) -> Path | None:
        return None if str(self.file) == "-" else self.file

    async def save(self, backend: BackendApi) -> str:
        """Save it as its environment's draft, with the files that it names; returns a message with the warnings."""
        from core.api.local.attachments import unread_paths

        attachments = (await self.with_files()).attachments
        message = await backend.documents.apply(self.text, str(self.file), attachments=attachments)
        fix = "remove its line from `attachments` to read it again"
        unread = (f"warning: {path} is used as it was stored – {fix}" for path in unread_paths(self.text, self._origin))
        return "\n".join([message, *unread])


class _BuildOutput:
    """Shows the output of builds on standard error, unless they succeed at once, as they do from their cache."""

    def __init__(self) -> None:
        self._held: list[str] = []
        self._timer: asyncio.TimerHandle | None = None
        self._is_shown = is_verbose()

    def add(self, line: str) -> None:
        import asyncio

        self._held.append(line)
        if self._is_shown:
            self._show()
        elif self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(_QUIET_SECONDS, self._show)

    def end(self, *, failed: bool) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if failed:
            self._show()

    def _show(self) -> None:
        for line in self._held:
            print_progress(f"build: {line}")
        self._held, self._is_shown = [], True


def read_document_file(file: Path) -> NamedDocument:
    """Ends the command if the file is no text."""
    return NamedDocument(file, _read_text(file))


def _read_text(file: Path) -> str:
    from core.api.local.documents import document_text
    from core.model.parsing.encoding import EncodingError

    try:
        if str(file) == "-":
            return document_text(sys.stdin.buffer)
        with file.open("rb") as opened:
            return document_text(opened)
    except (EncodingError, Refusal) as error:
        stop(WRONG_DOCUMENT, f"{file}: {error}")
    except OSError as error:
        stop(FAILED, f"failed: {file}: {error.strerror}")
