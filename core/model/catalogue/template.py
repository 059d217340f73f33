"""Templates of plain data with placeholders of the form `${NAME}`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from core.model.base import Path

_PLACEHOLDER = re.compile(r"\$\{([a-z0-9-]+)\}")

Values = dict[str, Any]


def fill_template(template: Any, values: Values) -> Any:
    """Replace the placeholders in a template; a text that only consists of a placeholder becomes the value itself.

    A field is left out if that value is None.
    """
    if isinstance(template, dict):
        filled = {key: fill_template(item, values) for key, item in template.items()}
        return _split_reference(
            {key: item for key, item in filled.items() if item is not None or template[key] is None}
        )
    if isinstance(template, list | tuple):
        return [fill_template(item, values) for item in template]
    if not isinstance(template, str):
        return template
    whole = _PLACEHOLDER.fullmatch(template)
    return values[whole[1]] if whole else _PLACEHOLDER.sub(lambda match: str(values[match[1]]), template)


def host_values(host: str, scheme: str) -> Values:
    """The placeholders of an entry with the parameters `host` and `scheme`; all are None without a host name."""
    values = {
        "host-name": host,
        "host-scheme": scheme,
        "host-url": f"{scheme}://{host}",
        "host-https": scheme == "https",
    }
    return values if host else dict.fromkeys(values)


def placeholders(template: Any, base_path: Path = ()) -> Iterator[tuple[Path, str]]:
    """The names of all placeholders in a template, with their paths."""
    if isinstance(template, dict | list | tuple):
        for key, item in template.items() if isinstance(template, dict) else enumerate(template):
            yield from placeholders(item, (*base_path, key))
    elif isinstance(template, str):
        yield from ((base_path, name) for name in _PLACEHOLDER.findall(template))


def _split_reference(data: Values) -> Values:
    """Split `component/application`, the format of parameters, into the two fields of a reference."""
    component, slash, application = str(data.get("application", "")).partition("/")
    return data | {"component": component, "application": application} if slash else data
