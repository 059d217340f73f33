"""Opens URLs in a graphical browser on this computer, never in the console's own terminal."""

from __future__ import annotations

import asyncio
import subprocess
import webbrowser

from core.support.startup import module_command


async def open_browser(url: str) -> bool:
    """Open a URL in a graphical browser; returns False if there is none."""
    return await asyncio.to_thread(_open, url)


def _open(url: str) -> bool:
    try:
        browser = webbrowser.get()
    except webbrowser.Error:
        return False
    # Only this class runs browsers in the terminal and waits for them, such as w3m and lynx.
    if type(browser) is webbrowser.GenericBrowser:
        return False
    # In a separate process without output, because browsers print warnings, which would appear on the console's screen.
    command = module_command("webbrowser", url)
    discard = subprocess.DEVNULL
    subprocess.run(command, stdin=discard, stdout=discard, stderr=discard, start_new_session=True, check=False)
    return True
