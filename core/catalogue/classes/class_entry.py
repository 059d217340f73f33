"""A catalogue entry whose application is defined by a Python class."""

from __future__ import annotations

from typing import Any

from pydantic import PrivateAttr

from core.catalogue.classes.application import DockerApplication
from core.catalogue.classes.container import Description, DockerContainer
from core.model.catalogue.entry import Entry, EntryFailed
from core.model.catalogue.template import Values


class ClassEntry(Entry):
    """An entry whose applications are defined by a class."""

    _application_class: type[DockerApplication] = PrivateAttr()

    @classmethod
    def of(cls, application_class: type[DockerApplication]) -> ClassEntry:
        """The catalogue entry of a class.

        Raises:
            ValidationError: the class's `entry` is invalid.
        """
        entry = cls.model_validate(dict(getattr(application_class, "entry", {})))
        entry._application_class = application_class
        return entry

    def application_class(self) -> type[DockerApplication]:
        """The class that defines the application."""
        return self._application_class

    def template(self, values: Values) -> dict[str, Any]:
        parameters = {name: values[name] for name in self.parameters}
        description = Description(values["name"], values["component"], parameters)
        try:
            container = self._application_class().container(description)
        except Exception as error:
            raise EntryFailed(
                f"{self._application_class.__name__}.container: {type(error).__name__}: {error}"
            ) from error
        if not isinstance(container, DockerContainer):
            raise EntryFailed(f"{self._application_class.__name__}.container returned a {type(container).__name__}")
        return container.said()
