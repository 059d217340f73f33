"""Shares the credentials of a login with other programs, in files that client-go reads again while it runs."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from core.kube.client.credentials import Credential
from core.support.errors import Trouble

Source = Callable[[float], Awaitable[Credential]]
"""Returns a credential; a new one if the present one expires within so many seconds."""

_AHEAD_SECONDS = 70.0
"""client-go uses a token for up to a minute before it reads its file again (transport/token_source.go)."""

_PAUSE_SECONDS = 10.0


@asynccontextmanager
async def credential_files(source: Source) -> AsyncIterator[dict[str, str]]:
    """The fields of a kubeconfig's user that name the files; these are kept valid until the end of the block.

    Raises:
        Trouble: the login failed.
    """
    credential = await source(_AHEAD_SECONDS)
    with TemporaryDirectory(prefix="gondolier-") as directory:
        fields = _write(Path(directory), credential)
        renewing = asyncio.create_task(_keep_valid(source, Path(directory), credential.expires))
        try:
            yield fields
        finally:
            renewing.cancel()
            await asyncio.gather(renewing, return_exceptions=True)


async def _keep_valid(source: Source, directory: Path, expires: float) -> None:
    while expires < math.inf:
        remaining = expires - time.time()
        # A plug-in with a cache of its own may have no newer credential before the end.
        await asyncio.sleep(
            remaining - _AHEAD_SECONDS if remaining > _AHEAD_SECONDS else max(remaining, _PAUSE_SECONDS)
        )
        # The program reports that it is no longer authorized, and the console why the login failed.
        with suppress(Trouble):
            credential = await source(_AHEAD_SECONDS)
            _write(directory, credential)
            expires = credential.expires


def _write(directory: Path, credential: Credential) -> dict[str, str]:
    contents = {
        "tokenFile": credential.token,
        "client-key": credential.key,
        "client-certificate": credential.certificate,
    }
    for name, content in contents.items():
        fresh = directory / "new"
        fresh.touch(mode=0o600)
        fresh.write_text(content, encoding="utf-8")
        fresh.replace(directory / name)
    return {name: str(directory / name) for name, content in contents.items() if content}
