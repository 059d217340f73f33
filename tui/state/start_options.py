"""What the console opens with, for example `gondolier @prod/payments pods` or `gondolier -n shop deployments`.

Parsed before anything else is imported, so that a table opens as quickly as the console alone.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

_NAMES = """
nodes node no pods pod po deployments deployment dp deployments.apps replicasets replicaset rs replicasets.apps
replicationcontrollers replicationcontroller rc statefulsets statefulset sts statefulsets.apps daemonsets daemonset ds
daemonsets.apps jobs job jobs.batch cronjobs cronjob cj cronjobs.batch services service svc endpointslices endpointslice
endpointslices.discovery.k8s.io ingresses ingress ing ingresses.networking.k8s.io configmaps configmap cm secrets secret
sec persistentvolumeclaims persistentvolumeclaim pvc namespaces namespace ns events event ev
"""
KINDS = frozenset(_NAMES.split())
"""Words that open a table although they follow no `@CONTEXT`; a test compares them with the kinds that are built in."""

_OPTIONS: dict[str, str] = {
    "--kubeconfig": "kubeconfig",
    "--context": "place",
    "-n": "namespace",
    "--namespace": "namespace",
}
_ALL = ("-A", "--all-namespaces")


@dataclass(frozen=True, slots=True)
class StartOptions:
    """The first view: `place` is a context or a cluster, perhaps with a namespace, and `words` is a `:` command."""

    kubeconfig: str = ""
    place: str = ""
    namespace: str = ""
    words: tuple[str, ...] = ()


def parse_start_options(arguments: Sequence[str]) -> StartOptions | None:
    """What to open the console with; None if the arguments are a command of the command line."""
    options, rest = StartOptions(), list(arguments)
    while rest:
        word = rest.pop(0)
        name, equals, value = word.partition("=")
        if name in _OPTIONS and (equals or rest):
            changes: dict[str, Any] = {_OPTIONS[name]: value if equals else rest.pop(0)}
            options = replace(options, **changes)
        elif word in _ALL:
            options = replace(options, namespace="all")
        elif word.startswith("@") and len(word) > 1 and not options.place:
            options = replace(options, place=word[1:])
        elif word.lower() in KINDS or (options.place and not word.startswith("-")):
            return replace(options, words=(word, *rest))
        else:
            return None
    return options
