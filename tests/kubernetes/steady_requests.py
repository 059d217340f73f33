"""Steady requests to a published application, beside whatever a test does."""

from __future__ import annotations

import threading
import time
import urllib.request


class Requests(threading.Thread):
    """Sends requests to a published application at a steady rate and records the failures."""

    def __init__(self, url: str, host: str = "") -> None:
        super().__init__(daemon=True)
        self._request = urllib.request.Request(url, headers={"Host": host} if host else {})
        self._done = threading.Event()
        self.count = 0
        self.failures: list[str] = []
        self.answered: list[float] = []
        self.numbers: list[int] = []

    def run(self) -> None:
        while not self._done.wait(0.1):
            self.count += 1
            try:
                with urllib.request.urlopen(self._request, timeout=5) as answer:
                    answer.read()
                self.answered.append(time.time())
                self.numbers.append(self.count)
            except OSError as error:
                self.failures.append(f"{time.strftime('%T')} {error}")

    def finish(self) -> None:
        """Stop, and print what was seen."""
        self._done.set()
        self.join(10)
        print(f"{self.count} requests, {len(self.failures)} failed: {self.failures[:20]}")
