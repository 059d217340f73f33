"""Values for the parameters that entries of the catalogue require."""

from __future__ import annotations

from typing import Any

CHOSEN: dict[str, dict[str, Any]] = {
    "container": {"image": "nginx:1.29"},
    "httpd-site": {"url": "https://git.example.org/site.git"},
    "nginx-site": {"url": "https://git.example.org/site.git"},
}
