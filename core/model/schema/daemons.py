"""Flags, settings and feature gates of Kubernetes' daemons that a document has no field for."""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import AfterValidator, BeforeValidator, Field

from core.model.base import Boolean, Declared, invalid_value, invisible_character


def _flag_text(value: Any) -> Any:
    """Convert a number or a boolean to its command-line form."""
    if isinstance(value, bool):
        return str(value).lower()
    return str(value) if isinstance(value, int | float) else value


def _one_line(text: str) -> str:
    if invisible_character(text):
        raise invalid_value("a text on one line, without control characters and unusual spaces")
    return text


FlagName = Annotated[str, Field(pattern=r"^[a-z0-9][a-z0-9-]*$", description="a flag without `--`, such as `v`")]
FlagText = Annotated[
    str,
    BeforeValidator(_flag_text, str | float | bool),
    AfterValidator(_one_line),
    Field(description="a text, number, true or false"),
]

_FLAGS = "a mapping of flags, without `--`, to their values"
_FIELDS = "a mapping with fields of its configuration file"


class Daemons(Declared):
    """Extra options for the daemons of all machines; `core.model.checks.daemons` checks them against the version.

    The kubelet and kube-proxy have configuration files, the others have flags.
    """

    api_server: dict[FlagName, FlagText] = Field(default_factory=dict, description=_FLAGS)
    """Further flags of kube-apiserver. Example: `max-requests-inflight: 800`."""
    controller_manager: dict[FlagName, FlagText] = Field(default_factory=dict, description=_FLAGS)
    """Further flags of kube-controller-manager. Example: `terminated-pod-gc-threshold: 500`."""
    scheduler: dict[FlagName, FlagText] = Field(default_factory=dict, description=_FLAGS)
    """Further flags of kube-scheduler. Example: `v: 2`."""
    kubelet: dict[str, Any] = Field(default_factory=dict, description=_FIELDS)
    """Further settings of each node's kubelet. Example: `maxPods: 200`."""
    kube_proxy: dict[str, Any] = Field(default_factory=dict, description=_FIELDS)
    """Further settings of each node's kube-proxy. Example: `mode: nftables`."""
    feature_gates: dict[str, Boolean] = Field(
        default_factory=dict, description="a mapping of feature gates to true or false"
    )
    """Turns features of Kubernetes on or off in all daemons. Example: `InPlacePodVerticalScalingExclusiveCPUs:
    true`."""
