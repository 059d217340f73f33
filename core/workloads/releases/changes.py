"""The changes that a plan shows for a release; no I/O."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from core.cluster.openings import opened_by
from core.engine.step import Action, Change
from core.kube.client.api import Object
from core.kube.helm.manifests import value_secrets
from core.kube.helm.storage import Release
from core.kube.objects.editing import to_yaml
from core.model.audience import Audience
from core.model.base import Path
from core.model.ports.opening import Opening
from core.support.redact.known import KnownSecrets
from core.support.redact.objects import hide_secrets
from core.workloads.manifests.objects import without_schemas
from core.workloads.object_reference import ObjectRef
from core.workloads.releases.hooks import HelmAction, outlasts_run, replacing, running
from core.workloads.releases.installed import InstalledRelease, policy_of
from core.workloads.releases.losses import REPLACED_HOOK
from core.workloads.releases.passwords import Password, leaving_password, source_of, values_in
from core.workloads.releases.rendering import Rendered, Request
from core.workloads.releases.values import Table, shown_values, texts_at


@dataclass(frozen=True, slots=True)
class Upgrade:
    """The change of a release from its `installed` to its `rendered` state; `live` has the live objects of both.

    `chart` describes the new chart. `secret` are the paths at which the values have or had a secret.
    """

    request: Request
    chart: str
    secret: set[Path]
    rendered: Rendered
    installed: InstalledRelease | None
    live: dict[ObjectRef, Object]

    @property
    def hooks(self) -> dict[ObjectRef, Object]:
        """The hooks that this installation or upgrade runs."""
        return running(self.rendered.hooks, action_of(self.installed))

    @property
    def manifests(self) -> dict[ObjectRef, Object]:
        """The release's objects before and after the change, including the new hooks."""
        return (self.installed.objects if self.installed else {}) | self.rendered.objects | self.rendered.hooks

    @property
    def deleted(self) -> dict[ObjectRef, Object]:
        """The live objects that Helm deletes: those that the chart no longer has, and those of hooks."""
        return {name: self.live[name] for name in (*self._dropped, *replacing(self.hooks)) if name in self.live}

    @property
    def _dropped(self) -> list[ObjectRef]:
        """The live objects that the upgrade deletes because the chart no longer has them.

        Only the exact annotation `keep` on the live object prevents that (helm/helm, pkg/kube/client.go, `update`).
        """
        former = self.installed.objects if self.installed and self.installed.was_deployed else {}
        keys = {name.key for name in self.rendered.objects}
        gone = (name for name in former if name.key not in keys and name in self.live)
        return [name for name in gone if policy_of(self.live[name]) != "keep"]

    def passwords(self) -> tuple[list[Password], list[Password]]:
        """The generated passwords that are lost, and those that change but stay in the release's history."""
        source = source_of([Release(config=self.request.values), *([self.installed.current] if self.installed else [])])
        former, deleted = self.installed.objects if self.installed else {}, self.deleted
        lost, changed = list[Password](), list[Password]()
        for name, live in ((name, live) for name, live in self.live.items() if name.built_in == "Secret"):
            passwords = leaving_password(name, live, self._successor(name, live), source)
            (changed if name in former and name not in deleted else lost).extend(passwords)
        return lost, changed

    def _successor(self, name: ObjectRef, live: Object) -> Object | None:
        """A Secret's content after the upgrade, as far as the chart determines it; None if the Secret is gone by then.

        An update keeps the keys that the chart does not set.
        """
        manifest = self.hooks.get(name) or self.rendered.objects.get(name) or {}
        if name not in self.deleted:
            return {"stringData": values_in(live) | values_in(manifest)}
        return manifest if manifest and outlasts_run(manifest) and name not in self._dropped else None

    def reason(self, name: ObjectRef) -> str:
        """Why an object is deleted."""
        return REPLACED_HOOK if name in replacing(self.hooks) else f"{self.chart} no longer has it, with these values"

    def changes(self) -> list[Change]:
        """The release itself with its values, then its objects and hooks."""
        return [
            self._release_change(),
            *self._object_changes(),
            *(Change("delete", str(name)) for name in self.deleted),
            *(Change("run", f"hook {name}") for name in self.hooks),
        ]

    def opens(self, audience: Audience, *, is_blind: bool) -> tuple[Opening, ...]:
        """The ports that the objects and hooks open.

        A blind plan is not compared with live objects, which would tell its author whether they guessed a value.
        """
        present = (self.installed.objects if self.installed else {}) if is_blind else self.live
        former, known = {name.key: manifest for name, manifest in present.items()}, self._known_secrets()
        return tuple(
            replace(opening, route=known.hide(opening.route), where=known.hide(opening.where))
            for name, manifest in (self.rendered.objects | self.hooks).items()
            for opening in opened_by(audience, str(name), name.namespace, former.get(name.key), manifest)
        )

    def closes(self, audience: Audience) -> tuple[Opening, ...]:
        """The ports that the installed objects have open, and the new ones have not."""
        rendered, known = {name.key: each for name, each in self.rendered.objects.items()}, self._known_secrets()
        return tuple(
            replace(opening, route=known.hide(opening.route), where=known.hide(opening.where))
            for name, manifest in (self.installed.objects if self.installed else {}).items()
            for opening in opened_by(audience, str(name), name.namespace, rendered.get(name.key), manifest)
        )

    def _release_change(self) -> Change:
        name, values = str(self.request.name), self.request.values
        if self.installed is None:
            return Change("create", name, after=_summary(self.chart, shown_values(values, values, self.secret)))
        current, status = self.installed.current, self.installed.newest.status
        former = current.config or {}
        before = _summary(current.chart.metadata.title, shown_values(former, former, self.secret))
        before += "" if status == "deployed" else f"status: {status}\n"
        return Change("update", name, before, _summary(self.chart, shown_values(values, former, self.secret)))

    def _object_changes(self) -> Iterator[Change]:
        installed = self.installed.objects if self.installed else {}
        former = {name.key: manifest for name, manifest in installed.items() if name in self.live}
        known = self._known_secrets()
        for name, manifest in self.rendered.objects.items():
            if (before := former.get(name.key)) != manifest:
                yield _object_change(name, before, manifest, known)

    def _known_secrets(self) -> KnownSecrets:
        """The values that are secret by reference, and those that are by their names."""
        releases = [Release(config=self.request.values), *([self.installed.current] if self.installed else [])]
        referenced = (text for release in releases for _, text in texts_at(release.config or {}, self.secret))
        return value_secrets(*releases, also=referenced)


def action_of(installed: InstalledRelease | None) -> HelmAction:
    """The Helm action to run: "upgrade" if the release was ever deployed, else "install"."""
    return "upgrade" if installed and installed.was_deployed else "install"


def _summary(chart: str, values: Table) -> str:
    return to_yaml({"chart": chart} | ({"values": _sorted(values)} if values else {}))


def _sorted(values: object) -> object:
    """Helm keeps values sorted by their keys."""
    if isinstance(values, dict):
        return {key: _sorted(values[key]) for key in sorted(values)}
    return [*map(_sorted, values)] if isinstance(values, list) else values


def _object_change(name: ObjectRef, before: Object | None, after: Object, known: KnownSecrets) -> Change:
    action: Action = "create" if before is None else "update"
    if name.built_in == "Secret":
        return Change(action, str(name), secret=True)
    if before is None and name.built_in == "CustomResourceDefinition":
        after = without_schemas(after)
    return Change(action, str(name), _text(before, before, known), _text(after, before or after, known))


def _text(manifest: Object | None, before: Object | None, known: KnownSecrets) -> str:
    return "" if manifest is None else to_yaml(hide_secrets(manifest, before, known=known))
