"""The fields with which a component names an HTTP proxy."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

ProxyUrl = Annotated[
    str,
    Field(
        pattern=r"^https?://[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?/?$",
        description="a URL without login and path, such as http://proxy.example.org:3128",
    ),
]

NoProxy = Annotated[
    tuple[Annotated[str, Field(pattern=r"^[A-Za-z0-9._:/-]{1,253}$")], ...],
    Field(description="a list of hosts, domains and networks, such as [.example.org, 192.0.2.0/24]"),
]
