"""The texts with which the editor opens for a new object."""

from __future__ import annotations

from textwrap import indent

from core.api.objects import Kind

_CONTAINER = """containers:
- name: main
  image: nginx:1.29
"""

_JOB = """template:
  spec:
    restartPolicy: Never
    containers:
    - name: main
      image: busybox:1.37
      command: [echo, hello]
"""

_REPLICATED = f"""selector:
  matchLabels:
    app: example
template:
  metadata:
    labels:
      app: example
  spec:
{indent(_CONTAINER, "    ")}"""

_SPECS = {
    "Pod": _CONTAINER,
    **dict.fromkeys(("Deployment", "StatefulSet"), f"replicas: 1\n{_REPLICATED}"),
    "DaemonSet": _REPLICATED,
    "Job": _JOB,
    "CronJob": f"schedule: 0 3 * * *\njobTemplate:\n  spec:\n{indent(_JOB, '    ')}",
    "Service": "selector:\n  app: example\nports:\n- port: 80\n  targetPort: 80\n",
    "PersistentVolumeClaim": "accessModes: [ReadWriteOnce]\nresources:\n  requests:\n    storage: 1Gi\n",
    "Ingress": """rules:
- host: example.org
  http:
    paths:
    - path: /
      pathType: Prefix
      backend:
        service:
          name: example
          port:
            number: 80
""",
}

_BODIES = {
    "ConfigMap": "data:\n  key: value\n",
    "Secret": "stringData:\n  password: ''\n",
    **{kind: f"spec:\n{indent(spec, '  ')}" for kind, spec in _SPECS.items()},
}

KINDS = tuple(_BODIES)
"""The kinds whose templates have more than a name."""


def template_of(kind: Kind | None, namespace: str) -> str:
    """The beginning of an object of this kind; empty without one, for whatever the user pastes."""
    if kind is None:
        return ""
    inside = f"  namespace: '{namespace}'\n" if kind.namespaced else ""
    head = f"apiVersion: {kind.version}\nkind: {kind.kind}\nmetadata:\n  name: example\n{inside}"
    return head + _BODIES.get(kind.built_in, "")
