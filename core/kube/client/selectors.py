"""Writes the label selector of a workload as text."""

from __future__ import annotations

from core.api.live.selectors import OPERATORS, Requirement, selector_text
from core.kube import rows


def selector_of(selector: rows.Selector) -> str:
    """The selector of a workload as text."""
    rules = [Requirement(key, "in", (value,)) for key, value in selector.match_labels.items()]
    rules += [Requirement(rule.key, OPERATORS[rule.operator], rule.values) for rule in selector.match_expressions]
    return selector_text(rules)
