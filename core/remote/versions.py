"""Explains the errors that are caused by a server that runs another release."""

from __future__ import annotations

from core.api.team.errors import InvalidRequest
from core.model.problem import DocumentError, Problem
from core.support.errors import Refusal, Trouble
from core.support.versions import describe_difference, is_older, own_version

_NO_ROUTE = ("there is no route ", "Not Found", "Method Not Allowed")
"""The beginnings of a server's errors for a call that it does not have; the last two are those of 0.3.0."""


def explained(error: Exception, url: str, version: str) -> Exception:
    """The error, reworded if the server's version explains it.

    A missing route must not be mistaken for a name that does not exist.
    """
    difference = describe_difference(version)
    if isinstance(error, Trouble) and error.what.startswith(_NO_ROUTE):
        return Refusal("the server does not have this call", where=url, fix=difference or error.fix)
    if isinstance(error, InvalidRequest) and difference:
        return InvalidRequest(error.what, where=url, fix=difference)
    if isinstance(error, DocumentError) and error.problems and is_older(version, own_version()):
        actual, allowed = f"a server with Gondolier {version}", "only what that version knows, until it is upgraded"
        return DocumentError([*error.problems, Problem(error.problems[0].file, 1, "document", actual, allowed)])
    return error
