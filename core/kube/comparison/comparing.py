"""Compares two versions of an object."""

from __future__ import annotations

from dataclasses import dataclass

from core.api.comparison import FieldDifference, ObjectComparison
from core.kube.access import Object
from core.kube.comparison.fields import find_differences
from core.kube.comparison.secrets import hide_values
from core.kube.comparison.server_fields import remove_server_fields
from core.kube.objects import to_yaml


@dataclass(frozen=True, slots=True)
class Sides:
    """Two versions of an object, ready to be shown: without the server's fields and the values of Secrets."""

    left: Object
    right: Object

    @classmethod
    def of(cls, left: Object, right: Object, *, status: bool = False) -> Sides:
        """The sides for two objects as the server sends them."""
        sides = cls(remove_server_fields(left, status=status), remove_server_fields(right, status=status))
        hide_values(sides.left, sides.right)
        return sides

    @property
    def differences(self) -> list[FieldDifference]:
        """The fields that differ."""
        return find_differences(self.left, self.right)

    def described(self, left_title: str, right_title: str) -> ObjectComparison:
        """The comparison for a front end."""
        texts = to_yaml(self.left), to_yaml(self.right)
        return ObjectComparison(left_title, right_title, *texts, tuple(self.differences))
