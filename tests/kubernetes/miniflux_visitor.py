"""A visitor of Miniflux over HTTPS, beside whatever a test does."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPException

from tests.kubernetes.authority import Authority


@contextmanager
def no_request_fails(authority: Authority, host: str, address: str) -> Iterator[None]:
    """Ask for the login page, which needs the database, ten times a second."""
    done, outcomes = threading.Event(), list[str]()

    def visit() -> None:
        while not done.wait(0.1):
            try:
                outcomes.append("" if "Miniflux" in authority.fetch(host, address) else "another page")
            except (OSError, HTTPException) as error:
                outcomes.append(repr(error))

    (visitor := threading.Thread(target=visit)).start()
    try:
        yield
    finally:
        done.set()
        visitor.join()
    print(f"{len(outcomes)} requests")
    assert set(outcomes) == {""}
