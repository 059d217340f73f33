"""Where an image comes from: a reference, [host[:port]/]path[:tag][@digest], a build, or the user's own computer."""

from __future__ import annotations

import re
from typing import Annotated, Literal

from pydantic import AfterValidator, Discriminator, Field, Tag

from core.model.base import Declared, invalid_value
from core.model.schema.strings import Content, DocumentPath, EnvName

# Source of the grammar: github.com/distribution/reference, reference.go.
_HOST = r"(?:[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?)(?:\.[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?)*(?::[0-9]+)?"
_PART = r"[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*"
_TAG = r"\w[\w.-]{0,127}"
_DIGEST = r"sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}"
_REFERENCE = re.compile(
    rf"(?P<name>(?:{_HOST}/)?{_PART}(?:/{_PART})*)(?::(?P<tag>{_TAG}))?(?:@(?P<digest>{_DIGEST}))?", re.ASCII
)
_LONGEST_NAME = 255


def _image(text: str) -> str:
    match = _REFERENCE.fullmatch(text)
    if match is not None and len(match["name"]) <= _LONGEST_NAME:
        return text
    raise invalid_value(_describe_allowed(text))


def _describe_allowed(text: str) -> str:
    if text != text.strip() or " " in text:
        return "an image reference without spaces, such as nginx:1.29"
    if "://" in text:
        return "an image reference without `https://`, such as registry.example.org/team/site:1.2"
    if text != text.lower() and _REFERENCE.fullmatch(text.lower()):
        return "an image name in lower case (only the tag may contain capitals), such as nginx:1.29"
    return "an image reference, such as nginx:1.29 or registry.example.org:5000/team/site:1.2"


ImageReference = Annotated[
    str,
    AfterValidator(_image),
    Field(
        max_length=512, description="an image reference, such as nginx:1.29 or registry.example.org:5000/team/site:1.2"
    ),
]


def _folder(text: str) -> str:
    if text.startswith("git@"):
        raise invalid_value("a folder on this computer, relative to the document; clone a repository first")
    return text


_Context = Annotated[DocumentPath, AfterValidator(_folder)]


Platform = Literal["linux/amd64", "linux/arm64"]


class ImageBuild(Declared):
    """How the user's Docker, Podman or Buildah builds an image from the folder `context`."""

    context: _Context = Field(".", description="a folder, relative to the document")
    """The folder, relative to the document."""
    dockerfile: DocumentPath | None = Field(None, description="a file, relative to `context`")
    """The file with the instructions, relative to the folder. Default: its `Dockerfile` or `Containerfile`."""
    target: str | None = Field(None, pattern=r"^[A-Za-z][\w.-]{0,127}$", description="the name of a stage")
    """The stage at which the build ends."""
    args: dict[EnvName, Content] = Field(default_factory=dict, description="a mapping of build argument to text")
    """Texts for `ARG` instructions; no secrets."""
    platform: Platform | None = Field(None, description="linux/amd64 or linux/arm64")
    """The architecture to build for. Default: that of your computer."""


Build = Annotated[
    Annotated[_Context, Tag("<text>")] | Annotated[ImageBuild, Tag("<mapping>")],
    Discriminator(lambda value: "<mapping>" if isinstance(value, dict | ImageBuild) else "<text>"),
]

_ARCHIVES = (".tar", ".tar.gz", ".tgz")
LOADABLE = "the name of an image in your Docker, Podman or Buildah, or an archive that ends in .tar, .tar.gz or .tgz"


def is_archive(loaded: str) -> bool:
    """Whether the value of `load` is a path; otherwise it is an image's name."""
    return loaded.endswith(_ARCHIVES)


def _loadable(text: str) -> str:
    if is_archive(text) or _REFERENCE.fullmatch(text):
        return text
    raise invalid_value(LOADABLE)


Loadable = Annotated[DocumentPath, AfterValidator(_loadable), Field(max_length=1000)]
