"""A style sheet that leaves unchanged styles alone."""

from __future__ import annotations

from weakref import WeakKeyDictionary

from textual.css.styles import RulesMap
from textual.css.stylesheet import Stylesheet
from textual.dom import DOMNode

_APPLIED: WeakKeyDictionary[DOMNode, RulesMap] = WeakKeyDictionary()
"""The last rules of each widget; its styles hold them in another form."""


class QuickStylesheet(Stylesheet):
    """When a class or the focus changes, Textual sets every rule of every descendant again and looks for transitions.

    The console has no transitions, and most of those widgets keep their rules.
    """

    @classmethod
    def replace_rules(cls, node: DOMNode, rules: RulesMap, animate: bool = False) -> None:
        if rules != _APPLIED.get(node):
            _APPLIED[node] = rules
            super().replace_rules(node, rules)
            return
        # The rules are the same, but inherited styles or the theme's tones may have changed.
        node.notify_style_update()
        node.refresh()
