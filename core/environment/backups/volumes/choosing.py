"""Finds a volume by the name that a user gives. Pure functions."""

from __future__ import annotations

from collections.abc import Collection

from core.support.errors import NotFound, Refusal


def chosen_name(names: Collection[str], wanted: str, holder: str) -> str:
    """The name that is the wanted one, or else the only one that ends with it after a slash or a colon.

    Raises:
        NotFound: there is none.
        Refusal: there are several.
    """
    wanted = wanted.rstrip("/")
    ends = (wanted,) if wanted.startswith("/") else (f"/{wanted}", f":{wanted}")
    matches = [wanted] if wanted in names else sorted(name for name in names if name.endswith(ends))
    if not matches:
        raise NotFound(f"{holder} has no volume {wanted}", fix=f"its volumes: {', '.join(sorted(names)) or 'none'}")
    if matches[1:]:
        raise Refusal(f"{holder} has several volumes {wanted}", fix=f"name one of {', '.join(matches)}")
    return matches[0]
