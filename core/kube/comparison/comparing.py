"""Compares two versions of an object."""

from __future__ import annotations

from dataclasses import dataclass

from core.api.live.comparison import FieldDifference, ObjectComparison
from core.kube.client.api import Object
from core.kube.comparison.fields import find_differences, find_reorderings
from core.kube.comparison.server_fields import remove_server_fields
from core.kube.objects.editing import to_yaml
from core.support.redact.objects import hide_compared, stored_form


@dataclass(frozen=True, slots=True)
class Sides:
    """Two versions of an object, ready to be shown: without the server's fields and without secrets."""

    left: Object
    right: Object
    reorderings: tuple[FieldDifference, ...] = ()
    """Found before anything is hidden: a hidden variable may refer to another one."""

    @classmethod
    def of(cls, left: Object, right: Object, *, status: bool = False) -> Sides:
        """The sides for two objects as the server sends them."""
        left, right = (stored_form(remove_server_fields(side, status=status)) for side in (left, right))
        return cls(*hide_compared(left, right), tuple(find_reorderings(left, right)))

    @property
    def differences(self) -> list[FieldDifference]:
        """The fields that differ."""
        return list(dict.fromkeys([*find_differences(self.left, self.right), *self.reorderings]))

    def described(self, left_title: str, right_title: str) -> ObjectComparison:
        """The comparison for a front end."""
        texts = to_yaml(self.left), to_yaml(self.right)
        return ObjectComparison(left_title, right_title, *texts, tuple(self.differences))
