"""The choices that a cloud offers for the fields of a form, and notes about the current values."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.agent.common.quantities import size_text
from core.api.home.choices import CloudChoices, Flavor, Image, Quota, matches
from tui.documents.document_form import DocumentForm
from tui.documents.form_entries import FormEntry
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.text import EMPTY, Line, Span, cell, format_count, spread

CloudProject = tuple[str, str | None, str | None]
"""The name of a cloud in clouds.yaml, with region and project if they differ from its defaults."""

CloudResponse = CloudChoices | str | None
"""The choices of a cloud; an error message if the query failed, None while it is in progress."""

_QUOTAS: Mapping[str, tuple[str, ...]] = {
    "flavor": ("servers", "vCPUs", "MiB of memory"),
    "image": ("servers",),
    "availability_zone": ("servers",),
    "network": ("networks", "ports"),
    "external_network": ("floating addresses",),
}
"""The quotas that are relevant to each field."""

_BAR_WIDTH = 20


@dataclass(frozen=True, slots=True)
class CloudOption:
    """A choice for a field; `shortfall` names the resource that is too small, "" if there is none."""

    value: str
    note: str = ""
    shortfall: str = ""
    properties: tuple[tuple[str, str], ...] = ()


def project_of(form: DocumentForm) -> CloudProject | None:
    """The project of the form's document, None if its provider is not a cloud."""
    cloud = form.at(("provider", "cloud"))
    if form.at(("provider", "kind")) != "openstack" or not isinstance(cloud, str):
        return None
    region, project = (form.at(("provider", name)) for name in ("region", "project"))
    return cloud, str(region) if region else None, str(project) if project else None


def field_options(field: str, choices: CloudChoices, volume: int | None = None) -> list[CloudOption]:
    """The choices for a field; servers boot from a `volume` of this size in GiB, or from their own disk."""
    if field == "flavor":
        return [_flavor(flavor, volume) for flavor in choices.flavors]
    if field == "image":
        return [_image(image) for image in choices.images]
    names = {
        "key_pair": choices.key_pairs,
        "availability_zone": choices.zones,
        "network": choices.networks,
        "external_network": choices.external_networks,
    }
    return [CloudOption(name) for name in names[field]]


def filter_options(offered: Sequence[CloudOption], words: str) -> list[CloudOption]:
    """The choices that contain each word in their name, or have it as a `KEY=VALUE` property."""
    return [choice for choice in offered if matches(words, choice.value, choice.properties)]


def option_line(choice: CloudOption, width: int, glyphs: Glyphs) -> Line:
    """The text of a choice, with the reason if it is too small."""
    if not choice.shortfall:
        return spread(
            (Span(f"  {glyphs.fold(choice.value)}"),), (Span(glyphs.fold(choice.note), "dim"),), width, glyphs.ellipsis
        )
    left = (glyphs.mark("degraded"), Span(f" {glyphs.fold(choice.value)}", "dim"))
    return spread(left, (Span(f"too small: {choice.shortfall}", "warn"),), width, glyphs.ellipsis)


def quota_lines(field: str, choices: CloudChoices, glyphs: Glyphs) -> list[Line]:
    """The project's usage of the quotas that are relevant to the field."""
    quotas = (choices.quota(name) for name in _QUOTAS.get(field, ()))
    return [_quota(quota, glyphs) for quota in quotas if quota is not None]


def field_note(entry: FormEntry, value: str, answer: CloudResponse, glyphs: Glyphs, volume: int | None = None) -> Line:
    """A note about the value of a field, or the reason why the cloud's choices are not available."""
    if answer is None:
        return (glyphs.mark("working"), Span(" loading choices from the cloud; you can also type a value", "dim"))
    if isinstance(answer, str):
        return (
            glyphs.mark("stale"),
            Span(f" {glyphs.fold(answer)} {glyphs.dash} type a value, or press f5 to retry", "stale"),
        )
    offered = field_options(entry.cloud_field, answer, volume)
    if not value:
        return (
            (Span(f"press enter to choose from {format_count(len(offered), 'option')}", "dim"),) if offered else EMPTY
        )
    option = next((choice for choice in offered if choice.value == value), None)
    if option is None:
        return (glyphs.mark("degraded"), Span(" not a name in the cloud; ids are not checked here", "warn"))
    return option_line(option, 1_000, glyphs) if option.shortfall else (Span(glyphs.fold(option.note), "dim"),)


def _flavor(flavor: Flavor, volume: int | None) -> CloudOption:
    note = f"{format_count(flavor.vcpus, 'vCPU')}  {flavor.ram:,} MiB  {flavor.disk} GiB of disk"
    return CloudOption(flavor.name, note, flavor.shortfall(volume))


def _image(image: Image) -> CloudOption:
    properties = dict(image.properties)
    system = " ".join(properties[key] for key in ("os_distro", "os_version", "architecture") if key in properties)
    size = size_text(image.size) if image.size else ""
    min_disk = f"needs {image.min_disk} GiB of disk" if image.min_disk else ""
    return CloudOption(
        image.name, "  ".join(part for part in (system, size, min_disk) if part), properties=image.properties
    )


def _quota(quota: Quota, glyphs: Glyphs) -> Line:
    title = Span(cell(quota.name, 20, glyphs.ellipsis), "dim")
    if quota.limit is None:
        return (title, Span(f"{quota.used:,} used, no limit"))
    tone = TONE_OF["failed" if not quota.free else "degraded" if quota.share >= 0.8 else "ready"]
    usage = Span(f" {quota.used:,} of {quota.limit:,}, {quota.free:,} free", tone)
    return (title, *glyphs.gauge(round(_BAR_WIDTH * quota.share), _BAR_WIDTH, tone), usage)
