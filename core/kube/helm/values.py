"""Values of Helm charts as their templates see them."""

from __future__ import annotations

from typing import Any


def computed_values(defaults: Any, overrides: Any) -> Any:
    """The user's values over the chart's own, as Helm combines them for templates.

    A null removes a default, tables are merged, and everything else is replaced (helm/helm,
    pkg/chart/common/util/coalesce.go `CoalesceValues`). Helm does not keep the charts that this one depends on, so
    their own defaults are missing, as in `helm get values --all`.
    """
    overrides = overrides or {}
    combined = {key: value for key, value in overrides.items() if value is not None or defaults.get(key) is None}
    for key, value in (defaults or {}).items():
        if key not in overrides and value is not None:
            combined[key] = computed_values(value, {}) if isinstance(value, dict) else value
        elif isinstance(value, dict) and isinstance(overrides.get(key), dict):
            combined[key] = computed_values(value, overrides[key])
    return combined
